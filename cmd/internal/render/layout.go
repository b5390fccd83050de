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

	"github.com/zooctl/zooctl/internal/text/palette"
)

// writeBorderedTable draws a bordered table for -o table. The format is meant for humans, so cells are escaped even in a
// pipe. Nothing is drawn until all rows have been read.
func (w *textWriter) writeBorderedTable(head []string, rows iter.Seq2[[]any, error]) error {
	w.terminal, w.colour = true, false
	const borders = 4
	return layout(w, head, rows, math.MaxInt, &tableFit{windowWidth: w.width - borders, gap: 3}, func(name string) string { return name })
}

// batchRows is the number of rows laid out at once in a borderless table, so that output starts before all
// rows have been read.
const batchRows = 500

// writeBorderlessTable draws a borderless table for a terminal. An empty table has no heading.
func (w *textWriter) writeBorderlessTable(head []string, rows iter.Seq2[[]any, error], wideColumns ...string) error {
	fit := &tableFit{windowWidth: w.width, gap: 2, wrapAll: head == nil, wideColumns: wideColumns}
	return layout(w, head, rows, batchRows, fit, strings.ToUpper,
		tablewriter.WithRenderer(&borderlessRenderer{out: w.Writer, fit: fit}), tablewriter.WithPadding(tw.PaddingNone))
}

// layout lays out a table with tablewriter, in batches of rows. It turns off the library's formatting of
// headings ("data_version" becomes "DATA VERSION") and its wrapping of long cells.
//
// Keep tablewriter's types out of the signatures of textWriter's methods. Otherwise every package that imports
// render compiles the library's generic types again, which takes more than a second each.
func layout(w *textWriter, head []string, rows iter.Seq2[[]any, error], batchSize int, fit *tableFit, title func(string) string, style ...tablewriter.Option) error {
	table := tablewriter.NewTable(w, append(style,
		tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeaderAutoWrap(tw.WrapNone),
		tablewriter.WithRowAutoWrap(tw.WrapNone),
		tablewriter.WithTrimSpace(tw.Off),
		tablewriter.WithHeaderAlignment(tw.AlignLeft),
	)...)

	var batch [][]cell
	draw := func() error {
		first := fit.naturalWidths == nil
		fit.measure(head, batch)
		defer func() { batch = batch[:0] }()
		if fit.asRecords {
			return w.writeAsRecords(head, batch)
		}

		if first {
			setHeader(w, table, fit, head, title, batch)
		}
		for _, row := range batch {
			if err := table.Append(w.fitRow(fit, row)); err != nil {
				return err
			}
		}
		return table.Render()
	}

	empty := true
	for row, err := range rows {
		if err != nil {
			return errors.Join(err, draw())
		}
		empty = false
		line := make([]cell, len(row))
		for i, v := range row {
			line[i] = w.formatCell(v)
		}
		batch = append(batch, line)

		if len(batch) == batchSize {
			if err := errors.Join(draw(), w.Flush()); err != nil {
				return err
			}
			table.Reset()
			// Replace tablewriter's cache of widths, which would keep thousands of printed cells in memory.
			twwidth.SetCacheCapacity(batchRows)
		}
	}

	err := draw()
	if note := fit.omissionNote(head); note != "" && !empty {
		for _, line := range Wrap(note, w.width) {
			w.WriteString(w.paint(palette.Faint, line) + "\n")
		}
	}
	return err
}

// writeAsRecords shows each row as a record.
func (w *textWriter) writeAsRecords(head []string, rows [][]cell) error {
	for _, row := range rows {
		var r Record
		for i, c := range row {
			r.Fields = append(r.Fields, Field{head[i], c})
		}
		if err := r.text(w); err != nil {
			return err
		}
		w.WriteByte('\n')
	}
	return nil
}

// setHeader sets the table's heading and alignment. Columns that are numeric in the first row are
// right-aligned.
func setHeader(w *textWriter, table *tablewriter.Table, fit *tableFit, head []string, title func(string) string, rows [][]cell) {
	var titles []string
	align := make([]tw.Align, len(fit.visibleColumns))
	for at, i := range fit.visibleColumns {
		if head != nil {
			titles = append(titles, w.paint(palette.Bold, ellipsize(title(head[i]), fit.widths[at])))
		}
		align[at] = tw.AlignLeft
		if len(rows) > 0 && rows[0][i].isNumber {
			align[at] = tw.AlignRight
		}
	}

	table.Header(titles)
	table.Options(tablewriter.WithRowAlignmentConfig(tw.CellAlignment{PerColumn: align}))
}

// fitRow returns the text of each visible cell in row, wrapped or truncated to its column width.
func (w *textWriter) fitRow(fit *tableFit, row []cell) []string {
	texts := make([]string, len(fit.visibleColumns))
	for at, i := range fit.visibleColumns {
		var lines []string
		for _, line := range fit.fitCell(row[i], i, fit.widths[at]) {
			lines = append(lines, w.renderStyled(line))
		}
		texts[at] = strings.Join(lines, "\n")
	}
	return texts
}

// borderlessRenderer is a tablewriter renderer that draws no borders and no trailing spaces, which would wrap
// in a narrow window. Columns keep their positions across batches unless a cell needs more room.
type borderlessRenderer struct {
	out  *bufio.Writer
	head map[int]tw.CellContext // held back until the first row is drawn
	fit  *tableFit
}

func (r *borderlessRenderer) Header(_ [][]string, head tw.Formatting) { r.head = head.Row.Current }

func (r *borderlessRenderer) Row(_ []string, row tw.Formatting) {
	cells := row.Row.Current
	if r.head != nil {
		r.writeLine(r.head, cells)
		r.head = nil
	}
	r.writeLine(cells, cells)
}

// writeLine writes one table line. It takes the content from texts and the alignment from cells, so that a
// heading is aligned like the rows below it.
func (r *borderlessRenderer) writeLine(texts, cells map[int]tw.CellContext) {
	for i, width := range r.fit.widths {
		text := texts[i].Data
		blanks := strings.Repeat(" ", max(0, width-Width(text)))
		if i > 0 {
			r.out.WriteString("  ")
		}
		if cells[i].Align == tw.AlignRight {
			text, blanks = blanks+text, ""
		}

		r.out.WriteString(text)
		if i < len(r.fit.widths)-1 {
			r.out.WriteString(blanks)
		}
	}
	r.out.WriteByte('\n')
}

func (r *borderlessRenderer) Config() tw.Rendition {
	return tw.Rendition{Borders: tw.BorderNone, Settings: tw.Settings{Separators: tw.SeparatorsNone, Lines: tw.LinesNone}}
}

func (r *borderlessRenderer) Start(io.Writer) error            { return nil }
func (r *borderlessRenderer) Footer([][]string, tw.Formatting) {}
func (r *borderlessRenderer) Line(tw.Formatting)               {}
func (r *borderlessRenderer) Close() error                     { return nil }
func (r *borderlessRenderer) Logger(*ll.Logger)                {}
