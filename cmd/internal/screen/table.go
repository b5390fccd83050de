package screen

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// Column is a column of a [Table].
type Column[T any] struct {
	Name    string
	Width   int // a final non-numeric column expands to the remaining width
	Number  bool
	Cell    func(T) Span
	Compare func(a, b T) int // the sort order for this column
}

// Table is a sortable, scrollable table. Columns that do not fit are omitted.
type Table[T any] struct {
	Columns []Column[T]
	By      int // the index of the sort column
	Reverse bool
	top     int // the first row in view
	height  int
}

// Key handles a key press and reports whether the key is bound.
func (t *Table[T]) Key(key string) bool {
	switch key {
	case "s":
		t.By, t.Reverse = (t.By+1)%len(t.Columns), false
	case "S":
		t.By, t.Reverse = (t.By+len(t.Columns)-1)%len(t.Columns), false
	case "r":
		t.Reverse = !t.Reverse
	case "up", "k":
		t.top--
	case "down", "j":
		t.top++
	case "pgup":
		t.top -= t.height
	case "pgdown", "space":
		t.top += t.height
	case "home", "g":
		t.top = 0
	default:
		return false
	}
	return true
}

// Rows draws the heading and as many rows as there is room for.
func (t *Table[T]) Rows(all []T, width, height int) []Row {
	sorted := slices.Clone(all)
	slices.SortStableFunc(sorted, func(a, b T) int {
		order := t.Columns[t.By].Compare(a, b)
		if t.Reverse {
			return -order
		}
		return order
	})

	t.height = max(0, height-1)
	t.top = max(0, min(t.top, len(sorted)-t.height))

	rows := []Row{t.drawRow(width, func(i int, c Column[T]) Span {
		switch {
		case i == t.By && t.Reverse:
			return Span{c.Name + "↑", palette.Bold}
		case i == t.By:
			return Span{c.Name + "↓", palette.Bold}
		}
		return Span{c.Name, palette.Faint}
	})}
	for _, item := range sorted[t.top:min(len(sorted), t.top+t.height)] {
		rows = append(rows, t.drawRow(width, func(_ int, c Column[T]) Span { return c.Cell(item) }))
	}
	return rows
}

// drawRow draws one row, calling cell for the content of each column that fits.
func (t *Table[T]) drawRow(width int, cell func(i int, c Column[T]) Span) Row {
	var row Row
	for i, c := range t.Columns {
		if i > 0 && width < c.Width {
			break
		}

		w := min(c.Width, width)
		if i == len(t.Columns)-1 && !c.Number {
			w = width
		}

		text := Row{cell(i, c)}
		if blanks := w - text.Width(); c.Number && blanks > 0 {
			text = append(Row{{Text: strings.Repeat(" ", blanks)}}, text...)
		}
		row = append(append(row, text.Fit(w)...), Span{Text: " "})
		width -= w + 1
	}
	return row
}
