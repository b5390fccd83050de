package grep

import (
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// excerptContext is how many bytes of a long line are shown before and after a match.
const excerptContext = 60

// Excerpt returns a line with its matches highlighted. A long line is shortened to the text around the first
// match.
func (m *Matcher) Excerpt(line Match) palette.Text {
	text := palette.Text{Plain: line.Text}
	if line.matchRange == nil {
		return text
	}
	for _, at := range m.matchesIn(line.Text) {
		text.Spans = append(text.Spans, palette.Span{From: at[0], To: at[1], Style: palette.Match})
	}
	if text.Spans == nil || m.opts.Line { // with -w or -x, matchesIn may find only a shorter alternative
		text.Spans = []palette.Span{{From: line.matchRange[0], To: line.matchRange[1], Style: palette.Match}}
	}
	if len(line.Text) <= 3*excerptContext {
		return text
	}
	from, to := max(0, line.matchRange[0]-excerptContext), min(len(line.Text), min(line.matchRange[1], line.matchRange[0]+excerptContext)+excerptContext)
	for from > 0 && !utf8.RuneStart(line.Text[from]) {
		from--
	}
	for to < len(line.Text) && !utf8.RuneStart(line.Text[to]) {
		to++
	}
	var before, after palette.Text
	if from > 0 {
		before = palette.Faint.Text("…")
	}
	if to < len(line.Text) {
		after = palette.Faint.Text("…")
	}
	return palette.Join(before, text.Slice(from, to), after)
}
