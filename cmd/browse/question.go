package browse

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/screen"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// question is a confirmation prompt for a write. Normally "y" followed by Enter confirms. A strict question
// accepts only Tab followed by "y", a sequence that no stray word contains. That sequence confirms any
// question.
type question struct {
	text   string
	strict bool // stray typing may have triggered the question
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

// confirmIf asks a strict question before write if accidental is set. Otherwise it calls write immediately.
func (p *page) confirmIf(accidental bool, text string, write func()) {
	if accidental {
		p.confirm(text, true, write)
	} else {
		write()
	}
}

// answer handles a key while a question is open. Ordinary characters leave the question open, so that it
// absorbs the rest of a stray word.
func (p *page) answer(key string) {
	q := p.question
	yes := q.armed && strings.EqualFold(key, "y")
	q.armed = key == "tab"
	switch {
	case key == "enter":
		yes = !q.strict && strings.EqualFold(strings.Join(q.typed, ""), "y") // "yes" is not accepted, or typing "dyes" would delete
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
