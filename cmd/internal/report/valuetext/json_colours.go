package valuetext

import (
	"strings"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// jsonSpans returns the syntax highlighting spans for text, which must be valid, indented JSON.
func jsonSpans(text string) []palette.Span {
	var spans []palette.Span
	for at := 0; at < len(text); {
		span := palette.Span{From: at, To: at + 1}
		switch c := text[at]; {
		case c == '"':
			span.To, span.Style = endOfString(text, at), palette.String
			if strings.HasPrefix(text[span.To:], ":") {
				span.Style = palette.Key
			}
		case c == '-' || (c >= '0' && c <= '9'):
			span.To, span.Style = endOfScalar(text, at), palette.Number
		case c == 't' || c == 'f' || c == 'n':
			span.To, span.Style = endOfScalar(text, at), palette.Literal
		}

		if span.Style != palette.Plain {
			spans = append(spans, span)
		}
		at = span.To
	}
	return spans
}

func endOfString(text string, quote int) int {
	for i := quote + 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return len(text)
}

func endOfScalar(text string, start int) int {
	if n := strings.IndexAny(text[start:], ",]}\n"); n >= 0 {
		return start + n
	}
	return len(text)
}
