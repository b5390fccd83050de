package browse

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/screen"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// question comes before a write. Its yes is y and Enter, unless a word may have asked it. Tab and then y, which
// no word contains, is always a yes.
type question struct {
	text   string
	strict bool // a word may have asked it
	typed  []string
	armed  bool // the last key was Tab
	done   func(yes bool)
}

// confirm runs write if the user agrees to what text describes.
func (p *page) confirm(text string, strict bool, write func()) {
	p.question = &question{text: text, strict: strict, done: func(yes bool) {
		if yes {
			write()
		} else {
			p.addMessage("not confirmed; nothing was written")
		}
	}}
}

// confirmIf runs write at once, unless its keys may have been a slip.
func (p *page) confirmIf(slip bool, text string, write func()) {
	if slip {
		p.confirm(text, true, write)
	} else {
		write()
	}
}

// answer handles a key while a question is open. Other keys than its own leave it open, so that it swallows
// the rest of a word.
func (p *page) answer(key string) {
	q := p.question
	yes := q.armed && strings.EqualFold(key, "y")
	q.armed = key == "tab"
	switch {
	case key == "enter":
		yes = !q.strict && strings.EqualFold(strings.Join(q.typed, ""), "y") // not "yes", which ends "dyes"
		fallthrough
	case yes, key == "esc", key == "ctrl+c":
		p.question = nil
		q.done(yes)
	case key == "backspace":
		q.typed = q.typed[:max(0, len(q.typed)-1)]
	case character(key) != "":
		q.typed = append(q.typed, character(key))
	}
}

// rows draws the question and its keys.
func (q *question) rows(width int) []screen.Row {
	if !q.strict && !q.armed {
		return wrapped(q.text+" [y/N] "+strings.Join(q.typed, "")+"█", width, palette.Danger)
	}
	keys := screen.Row{span("Tab", palette.Command), {Text: ", then "}, span("y", palette.Command), {Text: ": yes   "}}
	if q.armed {
		keys = screen.Row{span(" y goes on ", palette.Alarm), {Text: "        "}}
	}
	keys = append(keys, span("Esc", palette.Command), screen.Span{Text: ": no"})
	return append(wrapped(q.text, width, palette.Danger), keys)
}
