package render

import (
	"bufio"
	"errors"
	"io"
	"iter"
	"math"
	"strings"

	"github.com/olekukonko/ll"
	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/pkg/twwidth"
	"github.com/olekukonko/tablewriter/tw"
)

// grid draws a table with lines around its cells: -o table. It is for people,
// so its cells are escaped wherever it goes, and it is drawn when its last
// row is there.
func (p *page) grid(head []string, rows iter.Seq2[[]any, error]) error {
	p.terminal, p.colour = true, false
	return p.layout(head, rows, math.MaxInt)
}

// batchRows is how many rows of a table without lines are laid out together: the
// first are shown while the others are read.
const batchRows = 500

// columns lays out a table for a terminal, without lines. An empty table has
// no heading.
func (p *page) columns(head []string, rows iter.Seq2[[]any, error]) error {
	titles := make([]string, len(head))
	for i, name := range head {
		titles[i] = p.paint(bold, strings.ToUpper(name))
	}
	return p.layout(titles, rows, batchRows, tablewriter.WithRenderer(&plain{out: p.Writer}), tablewriter.WithPadding(tw.PaddingNone))
}

// layout lays out a table with tablewriter, in batches of rows. It turns off the library's formatting of
// headings ("data_version" becomes "DATA VERSION") and its wrapping of long cells.
func (p *page) layout(head []string, rows iter.Seq2[[]any, error], together int, style ...tablewriter.Option) error {
	table := tablewriter.NewTable(p, append(style,
		tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeaderAutoWrap(tw.WrapNone),
		tablewriter.WithRowAutoWrap(tw.WrapNone),
		tablewriter.WithTrimSpace(tw.Off),
		tablewriter.WithHeaderAlignment(tw.AlignLeft),
	)...)
	table.Header(head)
	n := 0
	for row, err := range rows {
		if err != nil {
			return errors.Join(err, table.Render())
		}
		line := make([]string, len(row))
		align := make([]tw.Align, len(row))
		for i, v := range row {
			c := p.cell(v)
			line[i], align[i] = p.paint(c.colour, c.text), tw.AlignLeft
			if c.number {
				align[i] = tw.AlignRight
			}
		}
		if n == 0 { // the first row tells which columns are numbers
			table.Options(tablewriter.WithRowAlignmentConfig(tw.CellAlignment{PerColumn: align}))
		}
		if err := table.Append(line); err != nil {
			return err
		}
		if n++; n%together == 0 {
			if err := errors.Join(table.Render(), p.Flush()); err != nil {
				return err
			}
			table.Reset()
		}
	}
	return table.Render()
}

// plain draws the tables of tablewriter without lines and without blanks at
// the end of a line, which would wrap in a narrow window. Columns keep their
// place from one batch of rows to the next, unless a cell needs more room.
type plain struct {
	out    *bufio.Writer
	head   map[int]tw.CellContext // waits for the first row
	widths []int
}

func (t *plain) Header(_ [][]string, head tw.Formatting) { t.head = head.Row.Current }

func (t *plain) Row(_ []string, row tw.Formatting) {
	cells := row.Row.Current
	t.widths = append(t.widths, make([]int, len(cells)-len(t.widths))...)
	for i := range t.widths {
		t.widths[i] = max(t.widths[i], row.Row.Widths.Get(i))
	}
	if t.head != nil {
		t.line(t.head, cells)
		t.head = nil
	}
	t.line(cells, cells)
}

// line writes texts with the alignment of cells.
func (t *plain) line(texts, cells map[int]tw.CellContext) {
	for i, width := range t.widths {
		text := texts[i].Data
		blanks := strings.Repeat(" ", max(0, width-twwidth.Width(text)))
		if i > 0 {
			t.out.WriteString("  ")
		}
		if cells[i].Align == tw.AlignRight {
			text, blanks = blanks+text, ""
		}
		t.out.WriteString(text)
		if i < len(t.widths)-1 {
			t.out.WriteString(blanks)
		}
	}
	t.out.WriteByte('\n')
}

func (t *plain) Config() tw.Rendition {
	return tw.Rendition{Borders: tw.BorderNone, Settings: tw.Settings{Separators: tw.SeparatorsNone, Lines: tw.LinesNone}}
}

func (t *plain) Start(io.Writer) error            { return nil }
func (t *plain) Footer([][]string, tw.Formatting) {}
func (t *plain) Line(tw.Formatting)               {}
func (t *plain) Close() error                     { return nil }
func (t *plain) Logger(*ll.Logger)                {}
