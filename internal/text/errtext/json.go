package errtext

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// JSON explains why text is not one JSON value, and returns the byte offset of the mistake. The reason is "" if
// text is valid.
func JSON(text string) (offset int, reason string) {
	// The options accept what the Valid function of encoding/json accepts.
	err := json.Unmarshal([]byte(text), new(jsontext.Value), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	bad, ok := errors.AsType[*jsontext.SyntacticError](err)
	if !ok {
		return 0, ""
	}
	return int(bad.ByteOffset), bad.Err.Error()
}

// Position describes a byte offset in text, as in "line 2, column 7".
func Position(text string, offset int) string {
	before := text[:offset]
	column := utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:]) + 1
	return fmt.Sprintf("line %d, column %d", strings.Count(before, "\n")+1, column)
}
