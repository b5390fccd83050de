//go:build linux || darwin

package shell

import (
	"strings"

	"github.com/c-bata/go-prompt"
)

// search is a search in the history while its text is being typed.
type search struct {
	lines []string
	text  string // must be in the line
	at    int    // the line's index, or len(lines) if there is none
}

// look finds the last line before index end that contains the text. It keeps the present line if there is no
// other.
func (s *search) look(text string, end int) {
	for i := end - 1; i >= 0 && text != ""; i-- {
		if strings.Contains(s.lines[i], text) && (text != s.text || s.lines[i] != s.found()) {
			s.text, s.at = text, i
			return
		}
	}
	if text != s.text {
		s.text, s.at = text, len(s.lines)
	}
}

// found returns the line that was found, or the typed line if there is none.
func (s *search) found() string {
	if s.text == "" || s.at == len(s.lines) {
		return s.text
	}
	return s.lines[s.at]
}

// prompt searches for text, if it has changed, and returns the prompt.
func (s *search) prompt(text string, columns int) string {
	if text != s.text {
		s.look(text, len(s.lines))
	}
	line := "no line"
	if s.text == "" {
		line = ""
	} else if s.at < len(s.lines) {
		line = printable(s.lines[s.at])
	}
	const label = "  <- search: "
	for width(line+label) > columns/2 && line != "" {
		line = string([]rune(line)[:len([]rune(line))-1])
	}
	return line + label
}

// searchKeys returns the action of Ctrl-R, and the keys that end the search and edit the line that was found.
func (e *editor) searchKeys() []prompt.KeyBind {
	keys := []prompt.KeyBind{
		{Key: prompt.ControlR, Fn: func(b *prompt.Buffer) {
			if e.search == nil {
				e.search = &search{lines: e.typed.lines, at: len(e.typed.lines)}
				e.search.look(b.Text(), len(e.search.lines))
			} else {
				e.search.look(b.Text(), e.search.at)
			}
			e.term.release(true)
		}},
		{Key: prompt.F22, Fn: func(b *prompt.Buffer) {
			e.take(b)
			e.term.release(false)
		}},
		{Key: prompt.ControlC, Fn: func(*prompt.Buffer) { e.endSearch() }},
		{Key: prompt.Up, Fn: func(*prompt.Buffer) { e.endSearch() }},
		{Key: prompt.ControlG, Fn: func(b *prompt.Buffer) {
			if e.search != nil {
				replace(b, "")
				e.endSearch()
			}
		}},
	}
	for _, key := range []prompt.Key{prompt.Escape, prompt.Left, prompt.Right, prompt.Home, prompt.End, prompt.ControlA, prompt.ControlE, prompt.Tab} {
		keys = append(keys, prompt.KeyBind{Key: key, Fn: e.take})
	}
	return keys
}

// take ends the search and puts the line that was found into the editor.
func (e *editor) take(b *prompt.Buffer) {
	if e.search != nil {
		replace(b, toEditor(fromEditor(e.search.found())))
		e.endSearch()
	}
}

// endSearch restores the normal prompt.
func (e *editor) endSearch() {
	if e.search != nil {
		e.search, e.prefix = nil, e.usual
		e.term.release(false)
	}
}

// replace replaces the text of the line.
func replace(b *prompt.Buffer, text string) {
	prompt.GoLineEnd(b)
	b.DeleteBeforeCursor(len([]rune(b.Text())))
	b.InsertText(text, false, true)
}
