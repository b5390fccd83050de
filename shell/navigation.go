//go:build linux || darwin || windows

package shell

import (
	"strings"

	"github.com/c-bata/go-prompt"
)

// navigation is the state of the Up and Down keys.
type navigation struct {
	recallable  []string // the history lines that start with the typed text, followed by that text
	recallIndex int      // the index of the line being shown
	browsing    bool     // the user has neither changed the recalled line nor moved the cursor in it

	goalColumn int       // the column that consecutive moves return to after passing a shorter row
	goalFor    lineState // the input after the last of those moves
}

// moveVertically handles Up (-1) and Down (1) while no suggestion is selected.
func (e *editor) moveVertically(b *prompt.Buffer, step int) {
	switch {
	case e.search != nil:
		e.search.move(step)
	case !e.browsing && e.moveToRow(b, step):
	case step > 0 && e.downEntersMenu(b.Document()):
		if e.awaitMenu(b) {
			e.selectNext(b)
		}
	default:
		e.recall(b, step)
	}
}

// downEntersMenu reports whether Down selects a suggestion. If the menu opened by itself on an empty word or in
// multi-line input, a stray Down would add an operand that the user never asked for.
func (e *editor) downEntersMenu(doc *prompt.Document) bool {
	if e.isRecalled(doc.Text) {
		return false
	}
	_, word := splitPartial(lastLine(doc.TextBeforeCursor()))
	return e.menuExpanded || (word != "" && !strings.Contains(doc.Text, editorNewline))
}

// moveToRow moves the cursor to an adjacent row of multi-line input, and reports whether there is such a row. As in
// bash and fish, a single line that merely wraps does not count.
func (e *editor) moveToRow(b *prompt.Buffer, step int) bool {
	state := stateOf(b.Document())
	text, cursor := e.prefix+state.text(), len(e.prefix)+len(state.before)
	rows := splitRows(text, e.display.columns)
	from := rowAt(rows, cursor)
	to := from + step
	if !strings.Contains(b.Text(), editorNewline) || to < rowAt(rows, len(e.prefix)) || to == len(rows) {
		return false
	}

	if state != e.goalFor {
		e.goalColumn = displayWidth(text[rows[from].from:cursor])
	}

	target, column := rows[to], e.goalColumn
	if rowAt(rows, target.to) != to { // the end of a wrapped row is the start of the next one
		column = min(column, target.width-1)
	}
	setCursor(b, max(0, target.from+len(fittingPrefix(text[target.from:target.to], column))-len(e.prefix)))
	e.goalFor = stateOf(b.Document())
	return true
}

// moveToLineStart handles Home. go-prompt has already moved the cursor to the start of the whole input.
func (e *editor) moveToLineStart(b *prompt.Buffer) {
	setCursor(b, len(e.drawn.before)-len(lastLine(e.drawn.before)))
}

// moveToLineEnd handles End. go-prompt has already moved the cursor to the end of the whole input.
func (e *editor) moveToLineEnd(b *prompt.Buffer) {
	setCursor(b, len(e.drawn.before)+len(firstLine(e.drawn.after)))
}

// setCursor moves the cursor to a byte offset.
func setCursor(b *prompt.Buffer, offset int) {
	text := stateOf(b.Document()).text() // b.Text has different offsets if invalid UTF-8 was typed
	replaceLine(b, text[:offset])
	b.InsertText(text[offset:], false, false)
}

// recall shows the previous (-1) or next (1) history line that starts with the typed text.
func (e *editor) recall(b *prompt.Buffer, step int) {
	if !e.isRecalled(b.Text()) {
		typed := fromEditor(b.Text())
		e.recallable = append(e.history.withPrefix(typed), typed)
		e.recallIndex = len(e.recallable) - 1
	}
	if i := e.recallIndex + step; i >= 0 && i < len(e.recallable) {
		e.recallIndex, e.browsing = i, true
		replaceLine(b, toEditor(e.recallable[i]))
	}
}

// isRecalled reports whether text was recalled from the history and has not been edited.
func (n *navigation) isRecalled(text string) bool {
	return n.recallIndex < len(n.recallable)-1 && toEditor(n.recallable[n.recallIndex]) == text
}
