package browse

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/screen"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// question is a confirmation prompt for a write. Normally "y" followed by Enter confirms. If the write may
// have been triggered by text typed by mistake, the question is strict: it accepts only Tab followed by "y",
// a sequence that no word contains. That sequence also confirms a normal question.
type question struct {
	text   string
	strict bool // stray typing may have triggered the question
	typed  []string
	armed  bool // the last key was Tab
	done   func(yes bool)
}

// confirm shows text as a yes/no question and calls write if the user confirms.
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

// handleQuestionKey handles a key while a question is open. Ordinary characters leave the question open, so
// that it absorbs the rest of a word typed by mistake.
func (p *page) answer(key string) {
	q := p.question
	yes := q.armed && strings.EqualFold(key, "y")
	q.armed = key == "tab"
	switch {
	case key == "enter":
		yes = !q.strict && strings.EqualFold(strings.Join(q.typed, ""), "y") // "yes" is rejected, or the word "dyes" would delete a znode (d) and confirm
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
