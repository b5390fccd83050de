package elide

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Preview returns the first limit characters of data as a single line, followed by an ellipsis if data is
// longer. Control characters become spaces, and trailing line breaks are dropped.
func Preview(data []byte, limit int) string {
	var text strings.Builder
	for data = bytes.TrimRight(data, "\r\n"); len(data) > 0; limit-- {
		if limit <= 0 {
			return text.String() + "…"
		}
		r, size := utf8.DecodeRune(data)
		if unicode.IsControl(r) {
			r = ' '
		}
		text.WriteRune(r)
		data = data[size:]
	}
	return text.String()
}
