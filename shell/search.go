//go:build linux || darwin || windows

package shell

import (
	"strings"

	"github.com/c-bata/go-prompt"
)

// search is an incremental reverse history search (Ctrl-R).
type search struct {
	lines        []string
	originalLine string // the typed line when the search began
	text         string // the search text
	matchIndex   int    // the index of the match, or len(lines) if there is none
	shownInFull  bool   // the prompt shows the match untruncated
}

// findBefore selects the last history line before index end that contains text. If the search text is
// unchanged and there is no earlier match, the current match stays selected.
func (s *search) findBefore(text string, end int) {
	present, _ := s.match()
	for i := end - 1; i >= 0 && text != ""; i-- {
		if strings.Contains(s.lines[i], text) && (text != s.text || s.lines[i] != present) {
			s.text, s.matchIndex = text, i
			return
		}
	}
	if text != s.text {
		s.text, s.matchIndex = text, len(s.lines)
	}
}

// match returns the line that was found.
func (s *search) match() (line string, ok bool) {
	if s.text == "" || s.matchIndex == len(s.lines) {
		return "", false
	}
	return s.lines[s.matchIndex], true
}

// prompt updates the search if text has changed, and returns a prompt that shows the match. The match is
// truncated so that the prompt and text fit in the window.
func (s *search) prompt(text string, window prompt.WinSize) string {
	if text != s.text {
		s.findBefore(text, len(s.lines))
	}
	const label = "  <- search: "
	line, ok := s.match()
	if !ok && text != "" {
		return "no line" + label
	}
	line = toEditor(line)
	shown := truncate(line, int(window.Col)*(int(window.Row)-2)-displayWidth(label+text))
	s.shownInFull = shown == line
	return shown + label
}

// searchKeys returns the bindings for Ctrl-R and for the keys that end a search.
func (e *editor) searchKeys() []prompt.KeyBind {
	keys := []prompt.KeyBind{
		{Key: prompt.ControlR, Fn: func(b *prompt.Buffer) {
			if e.search == nil {
				e.search = &search{lines: e.history.lines, originalLine: b.Text(), matchIndex: len(e.history.lines)}
			}
			e.search.findBefore(b.Text(), e.search.matchIndex)
			e.term.unblockKeys(true)
		}},
		{Key: prompt.F22, Fn: e.runMatch},
		{Key: prompt.ControlC, Fn: func(*prompt.Buffer) { e.endSearch() }},
		{Key: prompt.ControlG, Fn: func(b *prompt.Buffer) {
			if e.search != nil {
				replaceLine(b, e.search.originalLine)
				e.endSearch()
			}
		}},
	}
	for _, key := range []prompt.Key{prompt.Escape, prompt.Left, prompt.Right, prompt.Home, prompt.End, prompt.ControlA, prompt.ControlE, prompt.Tab} {
		keys = append(keys, prompt.KeyBind{Key: key, Fn: e.editMatch})
	}
	return keys
}

// runMatch handles Enter during a search. It runs the match only if it was shown in full, and never runs the
// search text itself.
func (e *editor) runMatch(b *prompt.Buffer) {
	if e.search == nil { // the previous key ended the search
		e.term.inject("\r")
		e.term.unblockKeys(false)
		return
	}
	if _, ok := e.search.match(); !ok && b.Text() != "" {
		e.term.unblockKeys(true)
		return
	}
	if e.search.shownInFull {
		e.term.inject("\r")
	}
	e.editMatch(b)
}

// editMatch ends the search and puts the line that was found into the editor.
func (e *editor) editMatch(b *prompt.Buffer) {
	if e.search == nil {
		return
	}
	if line, ok := e.search.match(); ok {
		replaceLine(b, toEditor(line))
	}
	e.endSearch()
}

// endSearch restores the normal prompt.
func (e *editor) endSearch() {
	if e.search != nil {
		e.search, e.prefix = nil, e.normalPrompt
		e.term.unblockKeys(false)
	}
}

// replaceLine replaces the text of the line.
func replaceLine(b *prompt.Buffer, text string) {
	prompt.GoLineEnd(b)
	b.DeleteBeforeCursor(len([]rune(b.Text())))
	b.InsertText(text, false, true)
}
