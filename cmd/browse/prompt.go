package browse

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/screen"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// prompt is a text input at the bottom of the window.
type prompt struct {
	question, typed string
	done            func(typed string)
	changed         func(typed string) // called after each edit; may be nil
	cancelled       func()             // called on Esc or Ctrl-C; may be nil
}

func (p *page) typeInto(key string) {
	q := p.prompt
	switch key {
	case "enter":
		p.prompt = nil
		q.done(q.typed)
	case "esc", "ctrl+c":
		p.prompt = nil
		if q.cancelled != nil {
			q.cancelled()
		}
	case "backspace":
		if r := []rune(q.typed); len(r) > 0 {
			q.set(string(r[:len(r)-1]))
		}
	case "ctrl+u":
		q.set("")
	case "space":
		q.set(q.typed + " ")
	default:
		if len([]rune(key)) == 1 {
			q.set(q.typed + key)
		}
	}
}

// Paste appends pasted text to the active prompt, if any.
func (p *page) Paste(text string) {
	if p.prompt != nil && p.question == nil {
		p.prompt.set(p.prompt.typed + strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)) // terminals paste line breaks as carriage returns
		p.refresh()
	}
}

func (q *prompt) set(typed string) {
	q.typed = typed
	if q.changed != nil {
		q.changed(typed)
	}
}

func (q *prompt) rows(width int) []screen.Row {
	return wrapped(q.question+q.typed+"█", width, palette.Bold)
}
