package errtext

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sort"
	"strings"
	"unicode/utf8"
)

// JSON explains why text is not one JSON value, and returns the byte offset of the mistake. The reason is "" if
// text is valid.
func JSON(text string) (offset int, reason string) {
	err := json.Unmarshal([]byte(text), new(json.RawMessage))
	if err == nil {
		return 0, ""
	}
	// The meaning of json.SyntaxError.Offset depends on the version of Go, so search for the first bad byte.
	offset, reason = sort.Search(len(text), func(i int) bool { return !isJSONPrefix(text[:i+1]) }), err.Error()
	for offset > 0 && offset < len(text) && !utf8.RuneStart(text[offset]) {
		offset--
	}

	// Package json shows only the first byte of a curly quote.
	if r, size := utf8.DecodeRuneInString(text[offset:]); size > 1 {
		reason = strings.Replace(reason, fmt.Sprintf("%q", text[offset]), fmt.Sprintf("%q", r), 1)
	}
	return offset, reason
}

// isJSONPrefix reports whether text is one JSON value or the start of one.
func isJSONPrefix(text string) bool {
	err := json.NewDecoder(strings.NewReader(text)).Decode(new(json.RawMessage))
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || json.Valid([]byte(text))
}

// Position describes a byte offset in text, as in "line 2, column 7".
func Position(text string, offset int) string {
	before := text[:offset]
	column := utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:]) + 1
	return fmt.Sprintf("line %d, column %d", strings.Count(before, "\n")+1, column)
}
