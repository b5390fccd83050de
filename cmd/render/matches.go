package render

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// Matches is a table of search results. A terminal shows each path once, as a heading above its numbered lines.
// Other outputs show the embedded Table.
type Matches[T any] struct {
	Table[T]
	Line func(T) (path string, number int, text palette.Text)
}

func (m Matches[T]) text(p *textWriter) error {
	if !p.terminal {
		return m.Table.text(p)
	}

	heading := ""
	for row, err := range m.Rows {
		if err != nil {
			return err
		}

		// The terminal wraps a long heading, so that the path can be copied in one piece.
		path, number, text := m.Line(row)
		if path != heading {
			if heading != "" {
				p.WriteByte('\n')
			}
			heading = path
			p.WriteString(p.paint(palette.Bold, p.formatPath(path)) + "\n")
		}

		text = text.Map(func(s string) string { return p.sanitize(strings.ReplaceAll(s, "\t", "    ")) })
		p.writeWrapped(palette.Faint.Text(fmt.Sprintf("%4d: ", number)), text)
		if err := p.Flush(); err != nil {
			return err
		}
	}
	return nil
}
