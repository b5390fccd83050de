package grep

import (
	"fmt"
	"unicode/utf8"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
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

	if m.opts.Whole || len(line.Text) <= 3*excerptContext {
		return text
	}

	// Keep some context around the first match, and widen it so that no UTF-8 sequence is split.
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

// summarizeBinary returns the only Match of a binary value. first is the value's first selected line.
func (m *Matcher) summarizeBinary(first Match, data []byte) Match {
	summary := Match{Path: first.Path, Line: 1}
	width := valuetext.Whole - 1 // all printable runs; Excerpt shortens the text around the match
	switch {
	case !m.opts.Readable:
		summary.Text = fmt.Sprintf("(%d bytes that are no text)", len(data))
		return summary
	case m.opts.Whole:
		width = valuetext.Whole
	case first.matchRange == nil:
		width = 3 * excerptContext
	}

	summary.Line, summary.Text = first.Line, valuetext.Decode(data).Line(width)
	if first.matchRange != nil {
		summary.matchRange = m.boundedRegexp.FindStringIndex(summary.Text)
		if summary.matchRange == nil && !m.opts.Whole { // only the stored bytes show the match
			return first
		}
	}
	return summary
}
