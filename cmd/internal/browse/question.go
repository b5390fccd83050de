package browse

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// question is a confirmation prompt for a write. Normally "y" followed by Enter confirms. If the write may
// have been triggered by text typed by mistake, the question is strict: it accepts only Tab followed by "y",
// a sequence that no word contains. That sequence also confirms a normal question.
type question struct {
	text       string
	strict     bool // stray typing may have triggered the question
	typed      []string
	tabPressed bool // the last key was Tab
	onAnswer   func(yes bool)
}

// confirm shows text as a yes/no question and calls write if the user confirms.
func (p *page) confirm(text string, strict bool, write func()) {
	p.question = &question{
		text:   text,
		strict: strict,
		onAnswer: func(yes bool) {
			if yes {
				write()
			} else {
				p.addMessage("not confirmed; nothing was written")
			}
		},
	}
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
func (p *page) handleQuestionKey(key string) {
	q := p.question
	yes := q.tabPressed && strings.EqualFold(key, "y")
	q.tabPressed = key == "tab"

	switch {
	case key == "enter":
		// "yes" is rejected, because otherwise the word "dyes" would delete a znode (d) and confirm the deletion.
		yes = !q.strict && strings.EqualFold(strings.Join(q.typed, ""), "y")
		fallthrough
	case yes, key == "esc", key == "ctrl+c":
		p.question = nil
		q.onAnswer(yes)
	case key == "backspace":
		q.typed = q.typed[:max(0, len(q.typed)-1)]
	case typedCharacter(key) != "":
		q.typed = append(q.typed, typedCharacter(key))
	}
}

// rows draws the question and its keys.
func (q *question) rows(width int) []screen.Row {
	if !q.strict && !q.tabPressed {
		return wrapToRows(q.text+" [y/N] "+strings.Join(q.typed, "")+"█", width, palette.Danger)
	}
	keys := screen.Row{span("Tab", palette.Command), {Text: ", then "}, span("y", palette.Command), {Text: ": yes   "}}
	if q.tabPressed {
		keys = screen.Row{span(" y goes on ", palette.Alarm), {Text: "        "}}
	}
	keys = append(keys, span("Esc", palette.Command), screen.Span{Text: ": no"})
	return append(wrapToRows(q.text, width, palette.Danger), keys)
}
