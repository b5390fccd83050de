//go:build linux || darwin || windows

package shell

import (
	"slices"
	"strings"

	"github.com/c-bata/go-prompt"
)

const (
	searchPrompt = "search: "
	// maxListedMatches is the maximum number of history lines in the menu.
	maxListedMatches = 500
	// maxLabelWidth limits the part of a long history line from which the menu picks the text to show.
	maxLabelWidth = 1000
)

// search is an incremental history search (Ctrl-R).
type search struct {
	lines        []string
	originalLine string // the typed line when the search began
	text         string // the search text
	menu         menu   // the matches
	shownInFull  bool   // the menu shows all of the selected match
}

// searchHistory returns the distinct lines that contain text, followed by those that contain all of its words in
// any order and case. Each group is sorted newest first.
func searchHistory(lines []string, text string) []string {
	var exact, loose []string
	words, seen := strings.Fields(strings.ToLower(text)), map[string]bool{}
	for _, line := range slices.Backward(lines) {
		lower := strings.ToLower(line)
		switch {
		case seen[line], slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(lower, word) }):
			continue
		case strings.Contains(line, text):
			exact = append(exact, line)
		default:
			loose = append(loose, line)
		}
		seen[line] = true
	}
	return append(exact, loose...)
}

// update lists the matches of text if it has changed. It selects the best match unless text is empty, so that
// Ctrl-R followed by Enter runs nothing.
func (s *search) update(text string) {
	if text == s.text && s.menu.total > 0 {
		return
	}

	matches := searchHistory(s.lines, text)
	s.text, s.menu = text, menu{total: len(matches), columns: 1, selected: noSelection}
	for _, line := range matches[:min(len(matches), maxListedMatches)] {
		line = toEditor(line)
		s.menu.entries = append(s.menu.entries, prompt.Suggest{Text: line})
		s.menu.labels = append(s.menu.labels, truncate(line, maxLabelWidth))
	}

	if text != "" {
		s.move(1)
	}
}

// move selects the next (1) or previous (-1) match, stopping at the first or last.
func (s *search) move(step int) {
	s.menu.selected = min(max(s.menu.selected+step, 0), len(s.menu.entries)-1)
}

// match returns the selected line, encoded for the editor.
func (s *search) match() (line string, ok bool) {
	if s.menu.selected == noSelection {
		return "", false
	}
	return s.menu.entries[s.menu.selected].Text, true
}

// draw returns up to pageSize matches for an area of the given size, which excludes the footer. The selected match is
// wrapped if it fits. It takes the space of the other matches and the footer if necessary.
func (s *search) draw(columns, rows, pageSize int) []string {
	m := &s.menu
	m.labelWidth = min(columns-cellPadding, maxLabelWidth)

	rest, _ := s.match()
	var wrapped []string
	for rest != "" && len(wrapped) <= rows {
		part := fittingPrefix(rest, m.labelWidth)
		wrapped, rest = append(wrapped, reverseText+pad(part, m.labelWidth)+normalText), rest[len(part):]
	}
	s.shownInFull = rest == ""

	switch {
	case m.total == 0 && rows > 0:
		return []string{faintText + truncate(" no match", columns) + normalText}
	case wrapped == nil || !s.shownInFull:
		return m.draw(columns, min(rows, pageSize), 0, false)
	}

	list := m.draw(columns, min(rows+1-len(wrapped), pageSize), 0, false)
	at := m.selected % m.pageSize()
	return slices.Replace(list, at, min(at+1, len(list)), wrapped...)
}

// searchKeys returns the bindings for Ctrl-R and for the keys that end a search.
func (e *editor) searchKeys() []prompt.KeyBind {
	keys := []prompt.KeyBind{
		{
			Key: prompt.ControlR,
			Fn: func(b *prompt.Buffer) {
				if e.search == nil {
					e.search, e.prefix = &search{lines: e.history.lines, originalLine: b.Text()}, searchPrompt
					e.search.update(fromEditor(b.Text()))
				} else {
					e.search.move(1)
				}
			},
		},
		{Key: prompt.F22, Fn: e.runMatch},
		{Key: prompt.ControlC, Fn: func(*prompt.Buffer) { e.endSearch() }},
		{
			Key: prompt.ControlG,
			Fn: func(b *prompt.Buffer) {
				if e.search != nil {
					replaceLine(b, e.search.originalLine)
					e.endSearch()
				}
			},
		},
	}

	for _, key := range []prompt.Key{prompt.Escape, prompt.Left, prompt.Right, prompt.Home, prompt.End, prompt.ControlA, prompt.ControlE} {
		keys = append(keys, prompt.KeyBind{Key: key, Fn: e.editMatch})
	}
	return keys
}

// runMatch handles Enter during a search. It runs the match only if it was shown in full, and never runs the
// search text itself.
func (e *editor) runMatch(b *prompt.Buffer) {
	if e.search == nil {
		return
	}
	if _, ok := e.search.match(); !ok && b.Text() != "" {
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
		replaceLine(b, line)
	}
	e.endSearch()
}

// endSearch restores the normal prompt.
func (e *editor) endSearch() {
	if e.search != nil {
		e.search, e.prefix = nil, e.normalPrompt
	}
}

// replaceLine replaces the text of the line.
func replaceLine(b *prompt.Buffer, text string) {
	prompt.GoLineEnd(b)
	b.DeleteBeforeCursor(len([]rune(b.Text())))
	b.InsertText(text, false, true)
}
