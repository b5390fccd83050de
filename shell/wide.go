//go:build linux || darwin || windows

package shell

import (
	"strings"
	"unicode/utf8"
)

// A double-width character that does not fit in the last column wraps to the next row and leaves a one-cell
// gap. go-prompt's cursor arithmetic ignores such gaps, so on those lines the writer positions the cursor
// itself.

// fillGaps returns text with a space inserted wherever a wrapped double-width character leaves a gap. start
// is the screen cell where text begins, counted from the start of the prompt across wrapped rows. end is the
// cell after text.
func fillGaps(text string, start, columns int) (filled string, end int) {
	if len(text) == utf8.RuneCountInString(text) {
		return text, start + len(text)
	}
	var b strings.Builder
	end = start
	for _, r := range text {
		cells := 1
		if r >= utf8.RuneSelf {
			cells = displayWidth(string(r))
		}
		if cells == 2 && columns > 1 && end%columns == columns-1 {
			b.WriteByte(' ')
			end++
		}
		b.WriteRune(r)
		end += cells
	}
	return b.String(), end
}

// placeCursor moves the cursor from the end of the line to the editing position, taking gaps into account.
func (w *writer) placeCursor() {
	_, cell := fillGaps(w.prefix()+w.beforeCursor, 0, w.columns)
	w.CursorUp(w.endCell/w.columns - cell/w.columns)
	w.WriteRawStr("\r")
	w.CursorForward(cell % w.columns)
	w.cursorPlaced, w.placedRow = true, cell/w.columns
}

// CursorUp moves the cursor up. go-prompt calls it first when returning to the start of the line, so it
// corrects the distance if placeCursor moved the cursor.
func (w *writer) CursorUp(rows int) {
	if w.cursorPlaced && !w.isDrawingLine {
		rows, w.cursorPlaced = w.placedRow, false
		w.WriteRawStr("\r")
	}
	w.ConsoleWriter.CursorUp(rows)
}

// WriteRaw is called by go-prompt to wrap a line that exactly fills a row. It is ignored for a line with
// gaps, which EraseDown wraps instead.
func (w *writer) WriteRaw(data []byte) {
	if !w.inLine || !w.hasWrapGaps {
		w.ConsoleWriter.WriteRaw(data)
	}
}
