package render

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// maxValueCellWidth is the width at which a decoded [Value] is truncated, except in the wide format.
const maxValueCellWidth = 200

// Value is a cell that holds znode data. A terminal shows plain text as it is, and other data as [OneLine] does.
type Value struct {
	Bytes []byte
	Piped string // the text for a pipe
}

func (w *textWriter) formatValue(value Value) string {
	if w.piped {
		return w.sanitize(value.Piped)
	}
	switch v := decodeForDisplay(value.Bytes); {
	case len(v.notes) == 0:
		return Escape(string(value.Bytes))
	case w.wide:
		return v.oneLine(0)
	default:
		return v.oneLine(maxValueCellWidth)
	}
}

// Preview returns the beginning of [Readable] on one line of at most width columns. For binary data in an unknown
// format, it returns only the size.
func Preview(data []byte, width int) string {
	v := decodeForDisplay(data)
	v.binary = nil
	return v.oneLine(max(1, width))
}

// OneLine is like [Preview], but also shows the printable runs of binary data. A width of 0 selects the whole
// value, with escapes for the unprintable bytes.
func OneLine(data []byte, width int) string { return decodeForDisplay(data).oneLine(width) }

func (v displayValue) oneLine(width int) string {
	text, label := v.text, ""
	switch {
	case v.binary != nil && width == 0:
		return Escape(string(v.binary))
	case v.binary != nil:
		text, label = printableRuns(v.binary, " · "), " "+v.notesText()
	}
	if text == "" && len(v.notes) > 0 {
		text, label = "("+v.notes[0]+")", ""
	}
	if width == 0 {
		return strings.Join(strings.Fields(text), " ")
	}
	var words strings.Builder
	for word := range strings.FieldsSeq(text) {
		words.WriteString(word + " ")
		if words.Len()/utf8.UTFMax > width {
			break
		}
	}
	text = strings.TrimSpace(words.String())
	if 3*len(label) > width { // in a narrow column, the text takes priority over the label
		text, label = text+label, ""
	}
	return strings.Clone(ellipsize(text, width-len(label))) + label
}

// printableRun matches what strings(1) prints by default.
var printableRun = lazyregexp.New(`[ -~]{4,}`)

func printableRuns(data []byte, separator string) string {
	return string(bytes.Join(printableRun().FindAll(data, -1), []byte(separator)))
}
