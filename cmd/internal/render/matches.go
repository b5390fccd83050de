package render

import (
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// writeMatches writes each path once, as a heading above its numbered lines.
func (w *textWriter) writeMatches(search Search) error {
	heading := ""
	for match, err := range search.Matches() {
		if err != nil {
			return err
		}

		// The terminal wraps a long heading, so that the path can be copied in one piece.
		if match.Path != heading {
			if heading != "" {
				w.WriteByte('\n')
			}
			heading = match.Path
			w.WriteString(w.paint(palette.Bold, w.formatPath(heading)) + "\n")
		}

		text := match.Text.Map(func(s string) string { return w.sanitize(strings.ReplaceAll(s, "\t", "    ")) })
		w.writeWrapped(palette.Faint.Text(fmt.Sprintf("%4d: ", match.Line)), text)
		if err := w.Flush(); err != nil {
			return err
		}
	}
	return nil
}
