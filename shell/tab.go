//go:build linux || darwin || windows

package shell

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/c-bata/go-prompt"
)

// handleFirstTab handles Tab when no suggestion is selected. For an ambiguous word, it inserts only the common prefix
// of the suggestions. It selects one only if the previous Tab inserted nothing. Otherwise a habitual double Tab after
// "rm a" would pick an arbitrary operand. Inside a multi-line value, the key inserts a tab character.
func (e *editor) handleFirstTab(b *prompt.Buffer) {
	e.menuClosed = false
	if e.search != nil {
		e.editMatch(b)
		return
	}

	before := b.Document().TextBeforeCursor()
	line := lastLine(before)
	if e.continuesStatement(before) {
		b.InsertText(toEditor("\t"), false, true)
		return
	}

	if rest := wordAfterCursor(b.Document()); rest != "" {
		b.CursorRight(utf8.RuneCountInString(rest))
		e.term.inject(firstTabKey)
		return
	}

	e.completer.tabPressed = true
	if !e.awaitMenu(b) {
		return
	}

	if raw, text, ok := e.completer.requotedPrefix(line); ok {
		b.DeleteBeforeCursor(utf8.RuneCountInString(raw))
		b.InsertText(text, false, true)

		e.menuExpanded = true
		e.expandedFor = strings.TrimSuffix(line, raw) + text
		e.tabInserted = true
		return
	}

	switch rest := e.completer.commonPrefixRemainder(line); {
	case e.menu == nil && endsInOpenValue(line):
		b.InsertText(toEditor("\t"), false, true)
	case e.menu != nil && rest == "" && (len(e.menu.entries) == 1 || (e.menuExpanded && !e.tabInserted)):
		e.selectNext(b)
	default:
		b.InsertText(rest, false, true)
		e.menuExpanded = true
		e.expandedFor = line + rest
		e.tabInserted = rest != ""
	}
}

// continuesStatement reports whether the cursor is on a later line of a statement, given the text before it. Such a
// line is usually part of a value, so it is not completed.
func (e *editor) continuesStatement(before string) bool {
	end := strings.LastIndex(before, editorNewline)
	return e.isContinuationLine || (end >= 0 && isUnfinished(before[:end]))
}

// endsInOpenValue reports whether line ends inside a quoted or JSON value. A Tab there is text, because without
// bracketed paste a pasted tab looks like a typed one.
func endsInOpenValue(line string) bool {
	words, _ := splitPartial(line)
	return len(words) >= valuePosition && isUnfinished(line)
}

// isUnfinished reports whether the editor's text needs more lines, for example to close a quote.
func isUnfinished(text string) bool { return !new(statement).add(fromEditor(text)) }

// selectNext selects the next suggestion, and accepts it if it is the only one.
func (e *editor) selectNext(b *prompt.Buffer) {
	if !e.moveSelection(b, menuMoves[nextEntryKey]) || len(e.menu.entries) != 1 || !e.justSelected {
		return
	}
	e.accept(e.menu.line(), e.menu.sources[0])
}

// acceptSelection handles Enter on a menu entry, which is already in the line.
func (e *editor) acceptSelection(b *prompt.Buffer) {
	line, chosen := e.menu.line(), e.menu.sources[e.menu.selected]
	// A menu with a selection is not updated, so it may not know yet whether the entry has children.
	e.menu = nil
	if chosen.Open && chosen.Description == "" && e.awaitMenu(b) && e.menu != nil {
		if i := slices.IndexFunc(e.menu.sources, func(s Suggestion) bool { return s.Text == chosen.Text }); i >= 0 {
			chosen = e.menu.sources[i]
		}
	}
	e.closeMenu(b)
	e.accept(line, chosen)
}

// accept chooses the text that finishCompletion appends to line, which ends with the suggestion s.
func (e *editor) accept(line string, s Suggestion) {
	e.acceptedLine = line
	switch {
	case strings.HasSuffix(strings.TrimRight(line, `'"`), "/"):
		e.suffix = ""
	case s.Parent:
		e.suffix = "/"
	case s.Open:
		e.suffix = ""
	default:
		e.suffix = " "
	}
	e.term.inject(acceptKey)
}

// finishCompletion appends the space or slash, if any, that follows an accepted suggestion.
func (e *editor) finishCompletion(b *prompt.Buffer) {
	line := lastLine(b.Document().TextBeforeCursor())
	if line == e.acceptedLine && line != "" && firstLine(b.Document().TextAfterCursor()) == "" {
		if raw, form := requoteForSlash(line); e.suffix == "/" && form != raw {
			b.DeleteBeforeCursor(utf8.RuneCountInString(raw))
			b.InsertText(form, false, true)
		}
		b.InsertText(e.suffix, false, true)
		e.term.addedSlash = e.suffix == "/"
	}

	if strings.HasSuffix(line, "/") && strings.HasPrefix(b.Document().TextAfterCursor(), "/") {
		b.Delete(1)
	}
	e.acceptedLine = ""
}
