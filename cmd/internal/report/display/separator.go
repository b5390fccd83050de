package display

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"
)

// SeparatorDetector finds text values that end up on the same line. It ignores binary values, which are probably chunks
// of one large value, and adjacent JSON objects and arrays, which programs such as jq read as a stream.
type SeparatorDetector struct {
	midLine   bool // the last non-empty value is text without a final newline
	afterJSON bool // the last non-empty value is a JSON object or array
	missing   bool
}

// Add records the next printed value.
func (d *SeparatorDetector) Add(value []byte) {
	if d.missing || len(value) == 0 {
		return
	}
	isText := utf8.Valid(value) && bytes.IndexByte(value, 0) < 0
	isJSON := bytes.IndexAny(bytes.TrimSpace(value), "{[") == 0 && json.Valid(value)
	d.missing = d.midLine && isText && value[0] != '\n' && (!d.afterJSON || !isJSON)
	d.midLine, d.afterJSON = isText && value[len(value)-1] != '\n', isJSON
}

// Missing reports whether two of the values have run together.
func (d *SeparatorDetector) Missing() bool { return d.missing }
