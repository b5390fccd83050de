package valuetext

import (
	"bytes"
	"iter"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// Whole is the width that selects a whole value.
const Whole = math.MaxInt

const (
	// maxCellWidth is the width at which a decoded [Cell] is truncated, except in the wide format.
	maxCellWidth = 200
	// maxEscapedBytes is the size of the largest binary value that is always shown byte by byte. Such a value is
	// usually a counter or an ID, which has no meaningful printable runs.
	maxEscapedBytes = 16
)

// Cell is a table cell that holds znode data.
type Cell struct {
	Bytes []byte
	Piped string // the text for a pipe
}

// TerminalText returns plain text with escapes, and other data as [Value.Line] does. Indented JSON loses its
// layout, except in the wide format.
func (c Cell) TerminalText(wide bool) string {
	switch v := Decode(c.Bytes); {
	case len(v.notes) == 0 && v.isJSON && !wide && bytes.ContainsRune(bytes.TrimSpace(c.Bytes), '\n'):
		return joinJSONLines(v.text)
	case len(v.notes) == 0:
		return Escape(string(c.Bytes), "")
	case wide:
		return v.Line(Whole)
	default:
		return v.Line(maxCellWidth)
	}
}

// Words joins enough words of the text to fill width columns. For a value without text, it returns the first note.
func (v Value) Words(width int) string {
	if v.text == "" && len(v.notes) > 0 {
		return "(" + v.notes[0] + ")"
	}
	var words strings.Builder
	for word := range strings.FieldsSeq(v.text) {
		words.WriteString(word + " ")
		if (words.Len()-1)/utf8.UTFMax >= width {
			break
		}
	}
	return strings.TrimSpace(words.String())
}

// Line returns the value on one line of at most width characters. Binary data is reduced to its printable runs,
// unless it is short or width is [Whole].
func (v Value) Line(width int) string {
	if !v.IsBinary() {
		return shorten(v.Words(width), width)
	}
	if width == Whole || len(v.binary) <= maxEscapedBytes {
		return shorten(Escape(string(v.binary), ""), width)
	}
	runs, label := printableRuns(v.binary, " · "), " "+v.notesText()
	if runs == "" || 3*len(label) > width { // in a narrow column, the text takes priority over the label
		return shorten(strings.TrimSpace(runs+label), width)
	}
	return shorten(runs, width-len(label)) + label
}

// Lines yields the value for a log. It is like [Value.Styled], but JSON takes one line if it fits in width
// characters, and binary data is shown as by [Value.Line]. Tabs become blanks. The newline at the end of a single
// line is shown as \n, because it is a common reason why an application ignores a value.
func (v Value) Lines(width int, whole bool) iter.Seq[palette.Text] {
	switch {
	case v.IsBinary() && whole:
		return slices.Values([]palette.Text{{Plain: v.Line(Whole)}})
	case v.IsBinary():
		return slices.Values([]palette.Text{{Plain: v.Line(maxCellWidth)}})
	}

	text := palette.Text{Plain: strings.ReplaceAll(v.text, "\t", "    ")}
	if v.isLineWithNewline {
		text.Plain = strings.TrimSuffix(text.Plain, "\n") + `\n`
	}
	if v.isJSON {
		joined := joinJSONLines(text.Plain)
		if utf8.RuneCountInString(joined) <= width {
			text.Plain = joined
		}
		text.Spans = jsonSpans(text.Plain)
	}

	return func(yield func(palette.Text) bool) {
		if len(v.notes) > 0 && !yield(palette.Faint.Text(v.notesText())) {
			return
		}

		at := 0
		for line := range strings.Lines(text.Plain) {
			if !yield(text.Slice(at, at+len(strings.TrimSuffix(line, "\n")))) {
				return
			}
			at += len(line)
		}
	}
}

// joinJSONLines puts indented JSON on one line.
func joinJSONLines(text string) string {
	var joined strings.Builder
	for line := range strings.SplitSeq(text, "\n") {
		joined.WriteString(strings.TrimLeft(line, " "))
		if strings.HasSuffix(line, ",") {
			joined.WriteByte(' ')
		}
	}
	return joined.String()
}

// shorten truncates s to width characters, ending it with "…" if it was too long.
func shorten(s string, width int) string {
	if utf8.RuneCountInString(s) <= width {
		return s
	}
	return string([]rune(s)[:max(0, width-1)]) + "…"
}

// printableRun matches what strings(1) prints by default.
var printableRun = lazyregexp.New(`[ -~]{4,}`)

func printableRuns(data []byte, separator string) string {
	return string(bytes.Join(printableRun().FindAll(data, -1), []byte(separator)))
}
