package errtext

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// JSON explains why text is not one JSON value, and returns the byte offset of the mistake. The reason is "" if
// text is valid.
func JSON(text string) (offset int, reason string) {
	bad, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(json.RawMessage)))
	if !ok {
		return 0, ""
	}
	offset, reason = max(int(bad.Offset)-1, 0), bad.Error()
	if r, size := utf8.DecodeRuneInString(text[offset:]); size > 1 { // package json shows only the first byte of a curly quote
		reason = strings.Replace(reason, fmt.Sprintf("%q", text[offset]), fmt.Sprintf("%q", r), 1)
	}
	return offset, reason
}

// Position describes a byte offset in text, as in "line 2, column 7".
func Position(text string, offset int) string {
	before := text[:offset]
	column := utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:]) + 1
	return fmt.Sprintf("line %d, column %d", strings.Count(before, "\n")+1, column)
}
