package render

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// minColumnWidth is the narrowest width to which a column is truncated before columns are dropped instead. It is
// wide enough for an address with port, a session ID or any number.
const minColumnWidth = 24

// tableFit chooses the columns and column widths that make a table fit the window.
type tableFit struct {
	windowWidth, gap int   // window width (unlimited if not positive), and the space between cells
	wrapAll          bool  // wrap long cells instead of truncating or dropping them
	naturalWidths    []int // the width of the widest cell in each column so far
	visibleColumns   []int // indexes of the visible columns, chosen from the first batch of rows
	widths           []int // widths of the visible columns
	// texts holds the cells of each column in the current batch, and the last cell of the previous batch.
	texts          [][]string
	wideColumns    []string // names of the columns that only -o wide shows, however wide the window is
	truncatedCells bool
	asRecords      bool // a prose column does not fit, so each row is printed as a record
}

// measure updates the column widths for a batch of rows. For the first batch, it also decides which columns
// to drop.
func (f *tableFit) measure(head []string, rows [][]cell) {
	first := f.naturalWidths == nil
	if first {
		n := len(head)
		if len(rows) > 0 {
			n = len(rows[0])
		}
		f.naturalWidths, f.texts = make([]int, n), make([][]string, n)
		for i := range n {
			f.visibleColumns = append(f.visibleColumns, i)
		}
		for i, name := range head {
			f.naturalWidths[i] = Width(name)
		}
	}

	for i, texts := range f.texts {
		f.texts[i] = slices.Delete(texts, 0, max(0, len(texts)-1))
	}
	for _, row := range rows {
		for i, c := range row {
			f.texts[i] = append(f.texts[i], c.text)
			f.naturalWidths[i] = max(f.naturalWidths[i], Width(c.text))
		}
	}

	for first && !f.wrapAll && len(f.visibleColumns) > 2 && !f.capWidths(minColumnWidth) {
		i := f.columnToDrop(rows)
		f.asRecords = f.asRecords || slices.ContainsFunc(rows, func(row []cell) bool { return isSentence(row[f.visibleColumns[i]].text) })
		f.visibleColumns = slices.Delete(f.visibleColumns, i, i+1)
	}

	// Lower the limit on a column's width until the table fits the window.
	maxWidth := f.windowWidth
	for !f.capWidths(maxWidth) && maxWidth > 2 {
		maxWidth--
	}
}

func isSentence(text string) bool { return len(text) > minColumnWidth && strings.Count(text, " ") > 2 }

// capWidths caps every column at the given width and reports whether the table then fits.
func (f *tableFit) capWidths(maxWidth int) bool {
	f.widths = nil
	total := -f.gap
	for _, i := range f.visibleColumns {
		width := f.naturalWidths[i]
		if f.windowWidth > 0 {
			width = min(width, maxWidth)
		}
		f.widths = append(f.widths, width)
		total += f.gap + width
	}
	return f.windowWidth <= 0 || total <= f.windowWidth
}

// columnToDrop returns the index in visibleColumns of the last empty column, or of the last column if none is
// empty.
func (f *tableFit) columnToDrop(rows [][]cell) int {
	for at := len(f.visibleColumns) - 1; at > 0; at-- {
		i := f.visibleColumns[at]
		if !slices.ContainsFunc(rows, func(row []cell) bool { return row[i].text != "" && row[i].text != "-" }) {
			return at
		}
	}
	return len(f.visibleColumns) - 1
}

// fitCell fits a cell into width. Prose and text with a highlighted match are wrapped. Names are shortened so
// that they still differ from the other names in their column.
func (f *tableFit) fitCell(c cell, column, width int) []palette.Text {
	const maxLines = 12
	text := c.styled()
	switch total := Width(c.text); {
	case total <= width:
		return []palette.Text{text}
	case f.wrapAll || c.isNumber || text.Has(palette.Match) || (strings.Contains(c.text, " ") && total <= maxLines*width):
		if !f.wrapAll && len(text.Spans) == 0 {
			text.Plain = fitShortenedWords(text.Plain, width)
		}

		var lines []palette.Text
		at := 0
		for _, line := range Wrap(text.Plain, width) {
			at += strings.Index(text.Plain[at:], line) // skip the spaces that Wrap dropped
			lines = append(lines, text.Slice(at, at+len(line)))
			at += len(line)
		}
		return lines
	default:
		f.truncatedCells = true
		return []palette.Text{elide.Name(text, f.texts[column], width, Width)}
	}
}

// fitShortenedWords shortens the words that already end with an ellipsis until each fits on a line. Wrapping such a
// word would spend a line on little more than the ellipsis.
func fitShortenedWords(text string, width int) string {
	words := strings.Split(text, " ")
	for i, word := range words {
		name := strings.TrimSuffix(word, ",")
		comma := word[len(name):]
		if strings.HasSuffix(name, "…") {
			words[i] = ellipsize(name, width-len(comma)) + comma
		}
	}
	return strings.Join(words, " ")
}

// omissionNote returns a note on the dropped columns and truncated cells, or "" if there are none.
func (f *tableFit) omissionNote(head []string) string {
	var missing []string
	for i, name := range head {
		if !slices.Contains(f.visibleColumns, i) {
			missing = append(missing, name)
		}
	}

	// A list of only the dropped columns would suggest that -o wide has no others.
	if missing != nil {
		missing = append(missing, f.wideColumns...)
	}
	if f.truncatedCells {
		missing = append(missing, "the whole text")
	}

	if missing == nil || f.asRecords {
		return ""
	}
	return "(-o wide also shows " + strings.Join(missing, ", ") + ")"
}

// ellipsize truncates s to width columns, ending it with "…" if it was too long.
func ellipsize(s string, width int) string { return ruler.TruncateString(s, max(1, width), "…") }

// Wrap breaks a line into lines of at most width columns, at blanks where it can.
func Wrap(line string, width int) []string {
	var lines []string
	for {
		end, columns := 0, 0
		for end < len(line) {
			r, size := utf8.DecodeRuneInString(line[end:])
			columns += ruler.Rune(r)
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
