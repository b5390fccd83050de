package watch

import (
	"bytes"
	"fmt"

	"github.com/zooctl/zooctl/ops"
)

// waitState is the last known state of the znodes that Wait observes.
type waitState struct {
	paths    map[string]*Znode // nil if the znode does not exist
	patterns []*patternState
}

func (o WaitOptions) initialState(w *Watcher) (*waitState, error) {
	now := &waitState{paths: make(map[string]*Znode)}
	for _, p := range o.Paths {
		now.paths[p] = nil
	}
	for _, text := range o.Patterns {
		now.patterns = append(now.patterns, newPatternState(text))
	}

	for path := range w.Denied() {
		if w.selection.includes(Event{Kind: Denied, Path: path}) { // it may hide a match
			return nil, &ops.Error{Op: "wait", Path: path, Err: ops.ErrNoAuth}
		}
	}

	for z := range w.All() {
		o.update(now, z.Path, &z)
	}
	return now, nil
}

func (o WaitOptions) update(now *waitState, path string, z *Znode) {
	if _, wanted := now.paths[path]; wanted {
		now.paths[path] = z
	}
	for _, p := range now.patterns {
		p.update(path, z, o.All)
	}
}

// applyEvent updates the known state of the znodes with an event other than Denied.
func (o WaitOptions) applyEvent(now *waitState, e Event) {
	switch e.Kind {
	case Gap:
	case Deleted:
		o.update(now, e.Path, nil)
	default:
		o.update(now, e.Path, &Znode{e.Path, e.Stat, e.Data})
	}
}

// unmetConditions describes the first unmet condition, or returns "" if all hold.
func (o WaitOptions) unmetConditions(now *waitState) string {
	for _, p := range now.patterns {
		if missing := p.describeUnmet(o.Gone); missing != "" {
			return missing
		}
	}

	for _, p := range o.Paths {
		z := now.paths[p]
		switch {
		case o.Gone && z != nil:
			return p + " still exists"
		case o.Gone:
			continue
		case z == nil:
			return p + " does not exist"
		}
		for _, c := range o.All {
			if !c.holds(*z, "") {
				return c.describeFailure(*z)
			}
		}
	}
	return ""
}

// describeFailure says that z does not satisfy the condition. If a final newline is the only cause, it says that too,
// because the newline is invisible on a terminal.
func (c Condition) describeFailure(z Znode) string {
	text := fmt.Sprintf("%s does not satisfy '%s'", z.Path, c)
	if !c.Valued() {
		return text
	}

	trimmed := z
	trimmed.Data = trimFinalNewline(z.Data)
	switch {
	case len(trimmed.Data) < len(z.Data) && c.holds(trimmed, ""):
		return text + ": the value has an extra final newline"
	case c.op == "=" && bytes.Equal(trimFinalNewline([]byte(c.operand)), z.Data):
		return text + ": the value lacks the final newline"
	}
	return text
}

// trimFinalNewline removes one LF or CRLF from the end of data.
func trimFinalNewline(data []byte) []byte {
	line, found := bytes.CutSuffix(data, []byte("\n"))
	if !found {
		return data
	}
	return bytes.TrimSuffix(line, []byte("\r"))
}
