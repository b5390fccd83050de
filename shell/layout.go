//go:build linux || darwin || windows

package shell

import (
	"sort"
	"strings"
	"unicode/utf8"

	"github.com/c-bata/go-prompt"
)

// row is the part of a text that occupies one row of the window.
type row struct {
	from, to int // byte offsets, excluding a final newline
	width    int
}

// splitRows breaks the editor's text at newlines and wherever the terminal wraps it. A line that fills its last row
// is followed by an empty row, which has room for the cursor.
func splitRows(text string, columns int) []row {
	var rows []row
	var current row
	widths := map[rune]int{} // displayWidth is too slow to call for every character of a large paste
	for i, r := range text + editorNewline {
		width := 1
		if r >= utf8.RuneSelf {
			var known bool
			width, known = widths[r]
			if !known {
				width = displayWidth(string(r))
				widths[r] = width
			}
		}

		current.to = i
		if current.width > 0 && current.width+width > columns {
			rows, current = append(rows, current), row{from: i, to: i}
		}
		if r == firstStandIn+'\n' {
			rows, current = append(rows, current), row{from: i + len(editorNewline)}
		} else {
			current.width += width
		}
	}
	return rows
}

// rowAt returns the index of the row that contains a byte offset.
func rowAt(rows []row, offset int) int {
	return sort.Search(len(rows), func(i int) bool { return rows[i].from > offset }) - 1
}

// displayWidth returns the number of terminal columns that text occupies.
func displayWidth(text string) int {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return len(text)
	}
	b := prompt.NewBuffer()
	b.InsertText(strings.Map(displayRune, text), false, true)
	return b.DisplayCursorPosition()
}

// fittingPrefix returns the longest prefix of text that fits into columns.
func fittingPrefix(text string, columns int) string {
	for i, r := range text {
		columns -= displayWidth(string(r))
		if columns < 0 {
			return text[:i]
		}
	}
	return text
}

// truncate shortens text to fit into columns, adding an ellipsis if anything was cut.
func truncate(text string, columns int) string {
	room := columns - displayWidth("…") // an ellipsis is two columns wide in East Asian locales
	if prefix := fittingPrefix(text, columns); prefix == text || room < 0 {
		return prefix
	}
	return fittingPrefix(text, room) + "…"
}
