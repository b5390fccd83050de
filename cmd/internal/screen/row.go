package screen

import (
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// Span is text of one style. Control characters in it are escaped.
type Span struct {
	Text  string
	Style palette.Style
}

// Row is a line of the window.
type Row []Span

// Text returns a row of unstyled text.
func Text(text string) Row { return Row{{Text: text}} }

// Width returns the display width of r in columns.
func (r Row) Width() int {
	n := 0
	for _, s := range r {
		n += render.Width(render.Escape(s.Text))
	}
	return n
}

// Fit truncates or pads r to exactly width columns. Padding has the style of the last span.
func (r Row) Fit(width int) Row {
	fitted := make(Row, 0, len(r)+1)
	last := palette.Plain
	for _, s := range r {
		s.Text = render.Escape(s.Text)
		if w := render.Width(s.Text); w > width {
			s.Text = render.Truncate(s.Text, width-1)
			if width > 0 {
				s.Text += "…"
			}
		}

		width -= render.Width(s.Text)
		last = s.Style
		fitted = append(fitted, s)
		if width <= 0 {
			return fitted
		}
	}
	return append(fitted, Span{strings.Repeat(" ", width), last})
}

// In returns a copy of r with every span set to style.
func (r Row) In(style palette.Style) Row {
	painted := make(Row, len(r))
	for i, s := range r {
		painted[i] = Span{s.Text, style}
	}
	return painted
}

// Beside fits r to width columns and appends other.
func (r Row) Beside(width int, other Row) Row { return append(r.Fit(width), other...) }

// renderLine renders r at the given width, with escape sequences.
func (r Row) renderLine(width int) string {
	var b strings.Builder
	for _, s := range r.Fit(width) {
		b.WriteString(s.Style.Paint(s.Text))
	}
	return b.String()
}
