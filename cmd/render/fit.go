package render

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mattn/go-runewidth"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// minColumn is the width below which a table rather drops a column than shortens one. An address
// with its port, a session id and every number fit into it.
const minColumn = 24

// tableFit makes the rows of a table fit the window.
type tableFit struct {
	windowWidth, gap int   // columns of the window, and between two cells; no room means no limit
	wrapAll          bool  // no cell may lose text
	natural          []int // the widest cell of each column so far
	kept             []int // the columns that are shown; the first rows decide
	widths           []int // of the kept columns
	shortened        bool
	stacked          bool // a column of sentences has no room, so each row becomes a record
}

// measure sets the columns and their widths for the next rows.
func (f *tableFit) measure(head []string, rows [][]cell) {
	first := f.natural == nil
	if first {
		n := len(head)
		if len(rows) > 0 {
			n = len(rows[0])
		}
		f.natural = make([]int, n)
		for i := range n {
			f.kept = append(f.kept, i)
		}
		for i, name := range head {
			f.natural[i] = Width(name)
		}
	}
	for _, row := range rows {
		for i, c := range row {
			f.natural[i] = max(f.natural[i], Width(c.text))
		}
	}
	for first && !f.wrapAll && len(f.kept) > 2 && !f.limit(minColumn) {
		i := f.leastUseful(rows)
		f.stacked = f.stacked || slices.ContainsFunc(rows, func(row []cell) bool { return isSentence(row[f.kept[i]].text) })
		f.kept = slices.Delete(f.kept, i, i+1)
	}
	most := f.windowWidth
	for !f.limit(most) && most > 2 {
		most--
	}
}

func isSentence(text string) bool { return len(text) > minColumn && strings.Count(text, " ") > 2 }

// limit gives no column more than a width, and reports whether the table fits then.
func (f *tableFit) limit(most int) bool {
	f.widths = nil
	total := -f.gap
	for _, i := range f.kept {
		width := f.natural[i]
		if f.windowWidth > 0 {
			width = min(width, most)
		}
		f.widths = append(f.widths, width)
		total += f.gap + width
	}
	return f.windowWidth <= 0 || total <= f.windowWidth
}

// leastUseful returns the index in kept of the last empty column, or else of the last column.
func (f *tableFit) leastUseful(rows [][]cell) int {
	for at := len(f.kept) - 1; at > 0; at-- {
		i := f.kept[at]
		if !slices.ContainsFunc(rows, func(row []cell) bool { return row[i].text != "" && row[i].text != "-" }) {
			return at
		}
	}
	return len(f.kept) - 1
}

// lines returns the lines of a cell. Sentences wrap, and so does text with a match; a name loses its middle, since
// the names in a list often differ only at their ends.
func (f *tableFit) lines(c cell, width int) []palette.Text {
	const maxLines = 12
	text := c.styled()
	switch total := Width(c.text); {
	case total <= width:
		return []palette.Text{text}
	case f.wrapAll || c.number || text.Has(palette.Match) || (strings.Contains(c.text, " ") && total <= maxLines*width):
		var lines []palette.Text
		at := 0
		for _, line := range Wrap(c.text, width) {
			at += strings.Index(c.text[at:], line) // after the blanks that were dropped
			lines = append(lines, text.Slice(at, at+len(line)))
			at += len(line)
		}
		return lines
	default:
		f.shortened = true
		head := Truncate(c.text, (width-1)/2)
		tail := strings.TrimLeft(runewidth.TruncateLeft(c.text, total-width/2, ""), " ") // a blank replaces half a character
		return []palette.Text{palette.Join(text.Slice(0, len(head)), palette.Plain.Text("…"), text.Slice(len(c.text)-len(tail), len(c.text)))}
	}
}

// omissionNote says what the table leaves out, or is empty.
func (f *tableFit) omissionNote(head []string) string {
	var missing []string
	for i, name := range head {
		if !slices.Contains(f.kept, i) {
			missing = append(missing, name)
		}
	}
	if f.shortened {
		missing = append(missing, "the whole text")
	}
	if missing == nil || f.stacked {
		return ""
	}
	return "(-o wide also shows " + strings.Join(missing, ", ") + ")"
}

// cutEnd shortens s to a number of columns, and marks the cut.
func cutEnd(s string, width int) string { return runewidth.Truncate(s, max(1, width), "…") }

// Wrap breaks a line into lines of at most width columns, at blanks where it can.
func Wrap(line string, width int) []string {
	var lines []string
	for {
		end, columns := 0, 0
		for end < len(line) {
			r, size := utf8.DecodeRuneInString(line[end:])
			columns += runewidth.RuneWidth(r)
			if columns > width && end > 0 {
				break
			}
			end += size
		}
		if end == len(line) {
			return append(lines, line)
		}
		if blank := strings.LastIndexByte(line[:end+1], ' '); blank > 0 {
			end = blank
		}
		lines = append(lines, strings.TrimRight(line[:end], " "))
		line = strings.TrimLeft(line[end:], " ")
	}
}
