package watch

import (
	"slices"

	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// patternState tracks the znodes that match one pattern in WaitOptions.
type patternState struct {
	text      string
	selection selection
	matches   map[string]bool
	failing   map[string]string // description of the first unmet condition, by path
}

func newPatternState(text string) *patternState {
	// Open has already validated the pattern.
	s, _ := newSelection(&Options{Patterns: []string{text}, HidePlaceholders: true})
	return &patternState{pattern.Plain(text), s, make(map[string]bool), make(map[string]string)}
}

// update records the state of a znode, which is nil if it does not exist.
func (p *patternState) update(path string, z *Znode, conditions []Condition) {
	delete(p.matches, path)
	delete(p.failing, path)
	if z == nil || !p.selection.includes(Event{Path: path}) {
		return
	}
	p.matches[path] = true
	if i := slices.IndexFunc(conditions, func(c Condition) bool { return !c.holds(*z, "") }); i >= 0 {
		p.failing[path] = conditions[i].describeFailure(*z)
	}
}

// hasLiteralMatch reports whether a znode's path equals the pattern literally. Other matches are then
// ignored.
func (p *patternState) hasLiteralMatch() bool { return p.matches[p.text] }

// describeUnmet describes one unmet condition, or returns "" if all hold.
func (p *patternState) describeUnmet(gone bool) string {
	if p.failing[p.text] != "" {
		return p.failing[p.text]
	}
	if p.hasLiteralMatch() && !gone {
		return ""
	}

	if gone {
		for path := range p.matches {
			return path + " still exists"
		}
		return ""
	}

	if len(p.matches) == 0 {
		return "no znode matches " + p.text
	}
	for _, failure := range p.failing {
		return failure
	}
	return ""
}
