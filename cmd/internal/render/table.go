package render

import (
	"errors"
	"iter"
	"slices"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// Column is one column of a Table or a Stream.
type Column[T any] struct {
	Name string
	Cell func(T) any // returns a string, integer, bool, time.Time or a cell type such as Size
	Wide bool        // shown with -o wide and -o table only
}

// Table is a list of rows. JSON and YAML show all of T; text shows the columns, under a heading on a terminal.
// Rows are streamed, so there may be many.
type Table[T any] struct {
	Rows    iter.Seq2[T, error]
	Columns []Column[T]
}

func (t Table[T]) values() (shape, iter.Seq2[any, error]) { return shapeList, toAnySeq(t.Rows) }

func (t Table[T]) rows() ([]string, iter.Seq2[[]any, error]) {
	return columnNames(t.Columns), rowCells(t.Rows, t.Columns)
}

func (Table[T]) isTable() {}

// IsTable reports whether v is displayed as a table, possibly an empty one.
func IsTable(v View) bool {
	_, ok := v.(interface{ isTable() })
	return ok
}

func (t Table[T]) text(p *textWriter) error {
	columns := columnsToShow(p, t.Columns)

	var wideColumns []string
	for _, c := range t.Columns {
		if c.Wide && !p.wide {
			wideColumns = append(wideColumns, c.Name)
		}
	}

	return p.writeTable(columnNames(columns), rowCells(t.Rows, columns), wideColumns...)
}

// Stream is a view of live events, printed as one row or one JSON object per line. Each event is flushed
// before waiting for the next.
type Stream[T any] struct {
	Events  iter.Seq2[T, error]
	Columns []Column[T]
	Below   func(T) []string // optional lines to indent below a row: "-" marks removals, "+" additions
}

func (s Stream[T]) values() (shape, iter.Seq2[any, error]) { return shapeStream, toAnySeq(s.Events) }

// IsStream reports whether v shows events as they happen.
func IsStream(v View) bool {
	form, _ := v.values()
	return form == shapeStream
}

// rows returns nil. A stream cannot be drawn as a table, because the width of future events is unknown.
func (s Stream[T]) rows() ([]string, iter.Seq2[[]any, error]) { return nil, nil }

func (s Stream[T]) text(p *textWriter) error {
	columns := columnsToShow(p, s.Columns)
	for v, err := range s.Events {
		if err != nil {
			return err
		}

		row := make([]any, len(columns))
		for i, c := range columns {
			row[i] = c.Cell(v)
		}

		err := p.writeTabbed(row)
		if s.Below != nil {
			for _, line := range s.Below(v) {
				colour := map[byte]palette.Style{'-': palette.Bad, '+': palette.Good}[line[0]]
				p.WriteString("\t" + p.paint(colour, p.sanitize(line)) + "\n")
			}
		}

		if err := errors.Join(err, p.Flush()); err != nil {
			return err
		}
	}
	return nil
}

func columnsToShow[T any](p *textWriter, columns []Column[T]) []Column[T] {
	if p.wide {
		return columns
	}
	return slices.DeleteFunc(slices.Clone(columns), func(c Column[T]) bool { return c.Wide })
}

func columnNames[T any](columns []Column[T]) []string {
	head := make([]string, len(columns))
	for i, c := range columns {
		head[i] = c.Name
	}
	return head
}

// rowCells yields the cell values of each row. The yielded slice is reused between rows.
func rowCells[T any](rows iter.Seq2[T, error], columns []Column[T]) iter.Seq2[[]any, error] {
	return func(yield func([]any, error) bool) {
		if rows == nil {
			return
		}

		row := make([]any, len(columns))
		for v, err := range rows {
			if err != nil {
				yield(nil, err)
				return
			}

			for i, c := range columns {
				row[i] = c.Cell(v)
			}
			if !yield(row, nil) {
				return
			}
		}
	}
}

// writeTable writes tab-separated rows to a pipe, and aligned columns with a heading to a terminal. A single
// column is always written as a plain list. wideColumns names the columns that -o wide would add.
func (w *textWriter) writeTable(head []string, rows iter.Seq2[[]any, error], wideColumns ...string) error {
	if w.terminal && len(head) > 1 {
		return w.writeBorderlessTable(head, rows, wideColumns...)
	}

	for row, err := range rows {
		if err != nil {
			return err
		}
		if err := w.writeTabbed(row); err != nil {
			return err
		}
	}
	return nil
}

// writeTabbed writes a row with a tab between its cells.
func (w *textWriter) writeTabbed(row []any) error {
	line := w.AvailableBuffer()
	for i, v := range row {
		if i > 0 {
			line = append(line, '\t')
		}
		switch v := v.(type) { // the first three cases are fast paths for very large results
		case string:
			line = append(line, w.sanitize(v)...)
		case Path:
			line = append(line, w.formatPath(string(v))...)
		case Hex:
			line = v.appendTo(line)
		default:
			c := w.formatCell(v)
			line = append(line, w.renderStyled(c.styled())...)
		}
	}

	_, err := w.Write(append(line, '\n'))
	return err
}
