package browse

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// prompt is a text input at the bottom of the window.
type prompt struct {
	question, input string
	onSubmit        func(typed string)
	onChange        func(typed string) // called after each edit; may be nil
	onCancel        func()             // called on Esc or Ctrl-C; may be nil
}

func (p *page) handlePromptKey(key string) {
	q := p.prompt
	switch key {
	case "enter":
		p.prompt = nil
		q.onSubmit(q.input)
	case "esc", "ctrl+c":
		p.prompt = nil
		if q.onCancel != nil {
			q.onCancel()
		}
	case "backspace":
		if r := []rune(q.input); len(r) > 0 {
			q.setInput(string(r[:len(r)-1]))
		}
	case "ctrl+u":
		q.setInput("")
	case "space":
		q.setInput(q.input + " ")
	default:
		if len([]rune(key)) == 1 {
			q.setInput(q.input + key)
		}
	}
}

// Paste appends pasted text to the active prompt, if any.
func (p *page) Paste(text string) {
	if p.prompt != nil && p.question == nil {
		// Terminals paste line breaks as carriage returns.
		p.prompt.setInput(p.prompt.input + strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text))
		p.refresh()
	}
}

func (p *prompt) setInput(typed string) {
	p.input = typed
	if p.onChange != nil {
		p.onChange(typed)
	}
}

func (p *prompt) rows(width int) []screen.Row {
	return wrapToRows(p.question+p.input+"█", width, palette.Bold)
}
