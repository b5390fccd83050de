package browse

import (
	"sort"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// hangingIndent is the extra indentation for the continuation rows of an indented line.
const hangingIndent = 2

// wrappedText is styled text that is wrapped into rows lazily, only as far as it is displayed.
type wrappedText struct {
	palette.Text
	lineCount int // line count before wrapping

	width int
	rows  []textRow // the rows wrapped so far

	query   string
	matches []palette.Span // occurrences of query
}

// textRow is one screen row of a wrappedText: a whole line or part of a long line.
type textRow struct {
	from, to int // offsets in the text; to is where the next row begins
	line     int // the line number, starting at 1
	indent   int // blanks before the row, if it continues a line
}

func newWrappedText(t palette.Text) *wrappedText {
	t.Plain = strings.ReplaceAll(t.Plain, "\t", "    ") // tabs never precede a span, so span offsets stay valid
	lines := strings.Count(t.Plain, "\n")
	if t.Plain != "" && !strings.HasSuffix(t.Plain, "\n") {
		lines++
	}
	return &wrappedText{Text: t, lineCount: lines}
}

// setWidth sets the maximum width of rows.
func (t *wrappedText) setWidth(width int) {
	width = max(width, 1)
	if width != t.width {
		t.width, t.rows = width, nil
	}
}

// countRows wraps the text until it has limit rows or ends, and returns the number of rows, at most limit.
func (t *wrappedText) countRows(limit int) int {
	for len(t.rows) < limit && t.addRow() {
	}
	return min(len(t.rows), limit)
}

// rowAt returns the index of the row that contains the given byte offset.
func (t *wrappedText) rowAt(offset int) int {
	for (len(t.rows) == 0 || t.rows[len(t.rows)-1].to <= offset) && t.addRow() {
	}
	return sort.Search(len(t.rows), func(i int) bool { return t.rows[i].to > offset })
}

// addRow wraps one more row. It returns false at the end of the text.
func (t *wrappedText) addRow() bool {
	next := textRow{line: 1}
	if n := len(t.rows); n > 0 {
		last := t.rows[n-1]
		next = textRow{from: last.to, line: last.line, indent: last.indent}
		if t.Plain[last.to-1] == '\n' {
			next.line, next.indent = last.line+1, 0
		} else if last.from == 0 || t.Plain[last.from-1] == '\n' {
			next.indent = t.continuationIndent(t.Plain[last.from:last.to])
		}
	}

	if next.from == len(t.Plain) {
		return false
	}
	next.to = next.from + rowLength(t.Plain[next.from:], t.width-next.indent)
	t.rows = append(t.rows, next)
	return true
}

// continuationIndent returns the indentation of a line's continuation rows, given its first row.
func (t *wrappedText) continuationIndent(first string) int {
	indent := len(first) - len(strings.TrimLeft(first, " "))
	if indent == 0 {
		return 0
	}
	return min(indent+hangingIndent, t.width/2)
}

// rowLength returns the length in bytes of the first row of s, including trailing spaces and the newline. It
// breaks between words, unless the next word is too long for any row.
func rowLength(s string, width int) int {
	end := bytesThatFit(s, width)
	if end < len(s) && s[end] != ' ' && s[end] != '\n' {
		word := strings.LastIndexByte(s[:end], ' ') + 1
		if strings.TrimSpace(s[:word]) == "" {
			return end
		}
		if after := word + bytesThatFit(s[word:], width); after < len(s) && !strings.ContainsAny(s[word:after+1], " \n") {
			return end
		}
		return word
	}

	return len(s) - len(strings.TrimPrefix(strings.TrimLeft(s[end:], " "), "\n"))
}

// bytesThatFit returns how many bytes of the first line of s fit in width columns. It always includes the
// first character, so that wrapping makes progress.
func bytesThatFit(s string, width int) int {
	columns := 0
	for i := 0; i < len(s); {
		size, w := 1, 1
		if s[i] >= utf8.RuneSelf {
			_, size = utf8.DecodeRuneInString(s[i:])
			w = render.Width(s[i : i+size])
		}
		columns += w
		if s[i] == '\n' || (columns > width && i > 0) {
			return i
		}
		i += size
	}
	return len(s)
}

// draw renders row n. An earlier call to countRows must have wrapped the text that far. current is the index
// of the selected search match.
func (t *wrappedText) draw(n, current int) screen.Row {
	r := t.rows[n]
	row := screen.Text(strings.Repeat(" ", r.indent))
	end := r.from + len(strings.TrimRight(t.Plain[r.from:r.to], " \n"))

	for part := range (palette.Text{Spans: t.matches}).Parts(r.from, end) {
		switch {
		case part.Style == palette.Plain:
			row = append(row, spansOf(t.Slice(part.From, part.To))...)
		case current < len(t.matches) && t.matches[current].From <= part.From && part.To <= t.matches[current].To:
			row = append(row, span(t.Plain[part.From:part.To], palette.CurrentMatch))
		default:
			row = append(row, span(t.Plain[part.From:part.To], part.Style))
		}
	}
	return append(row, screen.Span{}) // end with an unstyled span, because padding inherits the style of the last span
}

// highlight marks all occurrences of query. An empty query clears the marks.
func (t *wrappedText) highlight(query string) {
	if query != t.query {
		t.query, t.matches = query, matchesIn(t.Plain, query)
	}
}

// matchesIn returns the occurrences of query in s, ignoring case.
func matchesIn(s, query string) []palette.Span {
	if query == "" {
		return nil
	}

	var all []palette.Span
	s, query = foldCase(s), foldCase(query)
	for at := 0; ; {
		i := strings.Index(s[at:], query)
		if i < 0 {
			return all
		}
		all = append(all, palette.Span{From: at + i, To: at + i + len(query), Style: palette.Match})
		at += i + len(query)
	}
}

// foldCase is like [strings.ToLower], but skips characters whose lower-case form has a different length. For
// valid UTF-8, byte offsets in the result therefore match those in s.
func foldCase(s string) string {
	return strings.Map(func(r rune) rune {
		if lower := unicode.ToLower(r); utf8.RuneLen(lower) == utf8.RuneLen(r) {
			return lower
		}
		return r
	}, s)
}

func span(text string, style palette.Style) screen.Span {
	return screen.Span{Text: text, Style: style}
}

func spansOf(t palette.Text) screen.Row {
	var row screen.Row
	for part := range t.Parts(0, len(t.Plain)) {
		row = append(row, span(t.Plain[part.From:part.To], part.Style))
	}
	return row
}

// wrapToRows wraps a short text into rows.
func wrapToRows(content string, width int, style palette.Style) []screen.Row {
	t := newWrappedText(style.Text(render.Escape(content)))
	t.setWidth(width)
	rows := make([]screen.Row, t.countRows(len(t.Plain)))
	for i := range rows {
		rows[i] = t.draw(i, 0)
	}
	return rows
}
