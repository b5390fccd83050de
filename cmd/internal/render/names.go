package render

import (
	"strings"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// Names is a table that a terminal shows as a multi-column list of names, like ls(1). Other outputs show the
// embedded Table.
type Names[T any] struct {
	Table[T]
	Label func(T) (name, mark string) // name is decoded as by [ReadableName]
	Style func(T) palette.Style       // the name's style; may be nil
}

func (n Names[T]) text(p *textWriter) error {
	if !p.terminal {
		return n.Table.text(p)
	}

	var labels []string
	var widths []int
	var failure error
	for row, err := range n.Rows {
		if err != nil {
			failure = err
			break
		}

		name, mark := n.Label(row)
		name = p.formatPath(name)
		style := palette.Plain
		if n.Style != nil {
			style = n.Style(row)
		}
		labels = append(labels, p.paint(style, name)+mark)
		widths = append(widths, Width(name+mark))
	}

	height, columns := arrangeColumns(widths, p.width)
	for row := range height {
		for i := row; i < len(labels); i += height {
			p.WriteString(labels[i])
			if i+height < len(labels) {
				p.WriteString(strings.Repeat(" ", columns[i/height]-widths[i]))
			}
		}
		p.WriteByte('\n')
	}
	return failure
}

// arrangeColumns lays out names of the given widths in as few rows as fit the available width. It returns the
// number of rows and the width of each column, including the gap after it.
func arrangeColumns(widths []int, room int) (height int, columns []int) {
	const gap = 2
	for n := min(len(widths), room/(1+gap)+1); n > 1; n-- {
		height = (len(widths) + n - 1) / n
		columns = make([]int, n)
		for i, width := range widths {
			columns[i/height] = max(columns[i/height], width+gap)
		}
		total := -gap
		for _, width := range columns {
			total += width
		}
		if total <= room {
			return height, columns
		}
	}
	return len(widths), nil
}
