package browse

import (
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/cmd/render"
)

// text is a long text that is wrapped on demand.
type text struct {
	content string
	width   int
	starts  []int // of the lines found so far, as offsets in content
}

// wrap sets the maximum width of lines.
func (t *text) wrap(width int) {
	if width != t.width {
		t.width, t.starts = width, nil
	}
}

// line returns the nth line, or false after the last one.
func (t *text) line(n int) (string, bool) {
	if len(t.starts) == 0 {
		t.starts = []int{0}
	}
	for len(t.starts) <= n+1 {
		last := t.starts[len(t.starts)-1]
		if last >= len(t.content) {
			break
		}
		t.starts = append(t.starts, last+lineLength(t.content[last:], t.width))
	}
	if n+1 >= len(t.starts) {
		return "", false
	}
	return strings.TrimSuffix(t.content[t.starts[n]:t.starts[n+1]], "\n"), true
}

// known returns the number of lines found so far: all of them, once line has returned false.
func (t *text) known() int { return len(t.starts) - 1 }

// lineLength is the length of the first line of s, its newline included.
func lineLength(s string, width int) int {
	columns := 0
	for i := 0; i < len(s); {
		if s[i] == '\n' {
			return i + 1
		}
		size, w := 1, 1
		if s[i] >= utf8.RuneSelf {
			_, size = utf8.DecodeRuneInString(s[i:])
			w = render.Width(s[i : i+size])
		}
		if columns += w; columns > width && i > 0 {
			return i
		}
		i += size
	}
	return len(s)
}
