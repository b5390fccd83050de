package render

import (
	"errors"
	"iter"
	"math"
	"slices"
	"strings"
)

// grid draws a table with lines around its cells: -o table. It is for people,
// so its cells are escaped wherever it goes, and it is drawn when its last
// row is there.
func (p *page) grid(head []string, rows iter.Seq2[[]any, error]) error {
	p.terminal, p.colour = true, false
	const borders = 4
	return p.layout(head, rows, math.MaxInt, &tableFit{windowWidth: p.width - borders, gap: 3}, func(name string) string { return name }, p.writeGrid)
}

// batchRows is how many rows of a table without lines are laid out together: the
// first are shown while the others are read.
const batchRows = 500

// columns lays out a table for a terminal, without lines. An empty table has
// no heading.
func (p *page) columns(head []string, rows iter.Seq2[[]any, error]) error {
	fit := &tableFit{windowWidth: p.width, gap: 2, wrapAll: head == nil}
	return p.layout(head, rows, batchRows, fit, strings.ToUpper, func(heading tableLine, body []tableLine) {
		p.writeColumns(fit.widths, heading, body)
	})
}

// layout fits a table to the window in batches of rows, and has write draw the lines of each.
func (p *page) layout(head []string, rows iter.Seq2[[]any, error], together int, fit *tableFit, title func(string) string, write func(heading tableLine, body []tableLine)) error {
	var numbers []bool // by column; the first row decides
	var batch [][]cell
	draw := func() error {
		first := fit.natural == nil
		fit.measure(head, batch)
		defer func() { batch = batch[:0] }()
		if fit.stacked {
			return p.writeAsRecords(head, batch)
		}
		var heading tableLine
		if first {
			heading = headingLine(fit, head, title)
		}
		var body []tableLine
		for _, row := range batch {
			for _, c := range row[len(numbers):] {
				numbers = append(numbers, c.number)
			}
			body = appendLines(body, fit, row, numbers)
		}
		write(heading, body)
		return nil
	}
	empty := true
	for row, err := range rows {
		if err != nil {
			return errors.Join(err, draw())
		}
		empty = false
		line := make([]cell, len(row))
		for i, v := range row {
			line[i] = p.cell(v)
		}
		batch = append(batch, line)
		if len(batch) == together {
			if err := errors.Join(draw(), p.Flush()); err != nil {
				return err
			}
		}
	}
	err := draw()
	if note := fit.omissionNote(head); note != "" && !empty {
		for _, line := range Wrap(note, p.width) {
			p.WriteString(p.paint(faint, line) + "\n")
		}
	}
	return err
}

// writeAsRecords shows each row as a record.
func (p *page) writeAsRecords(head []string, rows [][]cell) error {
	for _, row := range rows {
		var r Record
		for i, c := range row {
			r.Fields = append(r.Fields, Field{head[i], c})
		}
		if err := r.text(p); err != nil {
			return err
		}
		p.WriteByte('\n')
	}
	return nil
}

// tableLine has a text without line breaks for each column that is shown.
type tableLine []cell

// headingLine returns nil for a table without a heading.
func headingLine(fit *tableFit, head []string, title func(string) string) (line tableLine) {
	if head == nil {
		return nil
	}
	for at, i := range fit.kept {
		line = append(line, cell{text: cutEnd(title(head[i]), fit.widths[at]), colour: bold})
	}
	return line
}

// appendLines appends the lines of a row: several, if a cell wraps.
func appendLines(lines []tableLine, fit *tableFit, row []cell, numbers []bool) []tableLine {
	top := len(lines)
	for at, i := range fit.kept {
		for n, text := range fit.lines(row[i], fit.widths[at]) {
			if top+n == len(lines) {
				lines = append(lines, make(tableLine, len(fit.kept)))
			}
			lines[top+n][at] = cell{text: text, colour: row[i].colour, number: numbers[i]}
		}
	}
	return lines
}

// padding returns the blanks that fill the column of a cell. Numbers are aligned to the right.
func padding(c cell, width int) (before, after string) {
	blanks := strings.Repeat(" ", max(0, width-Width(c.text)))
	if c.number {
		return blanks, ""
	}
	return "", blanks
}

// writeColumns does not fill the last column, since blanks would wrap in a narrow window. Columns keep their
// place from one batch of rows to the next, unless a cell needs more room.
func (p *page) writeColumns(widths []int, heading tableLine, body []tableLine) {
	if heading != nil && len(body) > 0 {
		for i := range heading {
			heading[i].number = body[0][i].number
		}
		body = slices.Insert(body, 0, heading)
	}
	for _, line := range body {
		for i, c := range line {
			before, after := padding(c, widths[i])
			p.WriteString(before + p.paint(c.colour, c.text))
			if i < len(line)-1 {
				p.WriteString(after + "  ")
			}
		}
		p.WriteByte('\n')
	}
}

// writeGrid makes each column as wide as its widest line, which after wrapping can be less than its room.
func (p *page) writeGrid(heading tableLine, body []tableLine) {
	lines := body
	if heading != nil {
		lines = slices.Insert(body, 0, heading)
	}
	if len(lines) == 0 {
		return
	}
	widths := make([]int, len(lines[0]))
	for _, line := range lines {
		for i, c := range line {
			widths[i] = max(widths[i], Width(c.text))
		}
	}
	var bars []string
	for _, width := range widths {
		bars = append(bars, strings.Repeat("─", width+2))
	}
	p.WriteString("┌" + strings.Join(bars, "┬") + "┐\n")
	for n, line := range lines {
		if n == 1 && heading != nil {
			p.WriteString("├" + strings.Join(bars, "┼") + "┤\n")
		}
		for i, c := range line {
			before, after := padding(c, widths[i])
			p.WriteString("│ " + before + c.text + after + " ")
		}
		p.WriteString("│\n")
	}
	p.WriteString("└" + strings.Join(bars, "┴") + "┘\n")
}
