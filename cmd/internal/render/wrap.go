package render

import (
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// minWrapWidth is the narrowest width to which text is wrapped. If there is less room, the terminal wraps the text.
const minWrapWidth = 16

// writeWrapped writes label and text, and wraps the text to the window. Both must already be escaped.
func (w *textWriter) writeWrapped(label, text palette.Text) {
	w.writeLines(wrapAfter(label, text, w.width))
}

func (w *textWriter) writeLines(lines []palette.Text) {
	for _, line := range lines {
		w.WriteString(w.renderStyled(line))
		w.WriteByte('\n')
	}
}

// wrapAfter returns label and text as lines of at most width columns, or as one line if width is 0. Continuation
// lines are aligned with the first word of the text.
func wrapAfter(label, text palette.Text, width int) []palette.Text {
	at := min(len(text.Plain)-len(strings.TrimLeft(text.Plain, " ")), width/4)
	label = palette.Join(label, text.Slice(0, at))
	indent := Width(label.Plain)

	var lines []palette.Text
	for {
		end := len(text.Plain)
		if width-indent >= minWrapWidth {
			end = at + lineLength(text.Plain[at:], width-indent)
		}
		lines = append(lines, palette.Join(label, text.Slice(at, end)))

		at = len(text.Plain) - len(strings.TrimLeft(text.Plain[end:], " "))
		if at == len(text.Plain) {
			return lines
		}
		label = blanks(indent)
	}
}

// lineLength returns how many bytes of s belong on a line of the given width. Compact JSON and URLs have no blanks,
// so a line may also end after one of their separators.
func lineLength(s string, width int) int {
	var columns, lastBreak int
	for at := 0; at < len(s); {
		r, size := utf8.DecodeRuneInString(s[at:])
		if r == ' ' && columns > width/3 {
			lastBreak = at
		}

		columns += ruler.Rune(r)
		switch {
		case columns > width && lastBreak > 0:
			return lastBreak
		case columns > width:
			return at
		}

		at += size
		if strings.ContainsRune(",/?&", r) && columns > width/3 {
			lastBreak = at
		}
	}
	return len(s)
}

func blanks(n int) palette.Text { return palette.Text{Plain: strings.Repeat(" ", max(0, n))} }
