//go:build linux || darwin || windows

package shell

import (
	"slices"
	"strings"

	"github.com/c-bata/go-prompt"
)

// hint is an autosuggestion: the newest history line that starts with the typed text. The rest of that line
// is shown dimmed.
type hint struct{ typed, rest string }

// updateHint finds the hint for the line that is about to be drawn.
func (e *editor) updateHint(doc prompt.Document) {
	e.hint = hint{}
	if doc.Text == "" || doc.TextAfterCursor() != "" || e.search != nil || e.isContinuationLine || e.isRecalled(doc.Text) || doc.LastKeyStroke() == prompt.Tab {
		return
	}
	typed := fromEditor(doc.Text)
	for _, line := range slices.Backward(e.history.lines) {
		if rest, ok := strings.CutPrefix(line, typed); ok {
			e.hint = hint{doc.Text, toEditor(rest)}
			return
		}
	}
}

// hintKeys returns the bindings that accept the hint. At the end of the line these keys would otherwise do
// nothing.
func (e *editor) hintKeys() []prompt.KeyBind {
	var keys []prompt.KeyBind
	for _, key := range []prompt.Key{prompt.Right, prompt.End, prompt.ControlE, prompt.ControlF} {
		keys = append(keys, prompt.KeyBind{Key: key, Fn: func(b *prompt.Buffer) { b.InsertText(e.remainingHint(b), false, true) }})
	}
	return keys
}

// remainingHint returns the part of the hint that has not been typed, or "" if the line has changed since the
// hint was computed.
func (e *editor) remainingHint(b *prompt.Buffer) string {
	if b.Text() != e.hint.typed {
		return ""
	}
	return e.hint.rest
}
