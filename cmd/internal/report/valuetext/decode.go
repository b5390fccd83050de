// Package valuetext decodes znode values for display on a terminal. Its users include get, tree --values,
// browse, watch, diff, plan and group ls -l.
package valuetext

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/text/encodedurl"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/palette"
)

const (
	// maxHexDumpBytes is how many bytes of binary data are shown, except in the wide format.
	maxHexDumpBytes = 256
	// maxDecompressedBytes is the size of the largest decompressed value that is shown without --decode.
	maxDecompressedBytes = 8 << 20
	// maxNesting is the deepest JSON that is indented. The amount of indentation grows quadratically with
	// depth.
	maxNesting = 32
	// maxInlineArrayWidth is the maximum width of a JSON array that is printed on one line.
	maxInlineArrayWidth = 60
)

// Value is znode data formatted for display.
type Value struct {
	notes    []string // how the text differs from the stored bytes
	text     string   // safe for a terminal
	isJSON   bool
	binary   []byte // data in an unknown format, which has no text
	tooLarge bool   // the value has no text, because it exceeds maxDecompressedBytes

	isLineWithNewline bool // the data is one line of plain text, with a final newline
}

// IsBinary reports whether the value is binary data in an unknown format.
func (v Value) IsBinary() bool { return v.binary != nil }

// Styled returns the text for display, preceded by a line of notes if there are any. Binary data becomes a hex
// dump. Unless showAll is empty, a long dump is truncated, and a note names showAll as the way to see the rest.
func (v Value) Styled(colourJSON bool, showAll string) palette.Text {
	shown := v.binary
	if showAll != "" && len(shown) > maxHexDumpBytes {
		shown = shown[:maxHexDumpBytes]
		v.notes = append(v.notes, fmt.Sprintf("showing %d bytes, or all with %s", maxHexDumpBytes, showAll))
	}
	v.text += hex.Dump(shown)

	text := palette.Text{Plain: v.text}
	if v.isJSON && colourJSON {
		text.Spans = jsonSpans(v.text)
	}

	if len(v.notes) == 0 {
		return text
	}
	return palette.Join(palette.Faint.Text(v.notesText()), palette.Plain.Text("\n"), text)
}

func (v Value) notesText() string { return "(" + strings.Join(v.notes, "; ") + ")" }

// Decode decompresses data if necessary, detects its format and converts it to text.
func Decode(data []byte) Value {
	var v Value
	if plain, err := content.Decode(data, "auto"); err == nil && !bytes.Equal(plain, data) {
		v.notes = append(v.notes, FormatSize(int64(len(plain)))+", stored compressed in "+FormatSize(int64(len(data))))
		if len(plain) > maxDecompressedBytes {
			v.notes = append(v.notes, "--decode auto shows it")
			v.tooLarge = true
			return v
		}
		data = plain
	}

	if note := v.format(data); note != "" {
		v.notes = append(v.notes, note)
	}
	return v
}

// format sets v.text or v.binary from uncompressed data. It returns a note on the detected encoding, or "".
func (v *Value) format(data []byte) (note string) {
	if message, ok := cutHBasePrefix(data); ok {
		if v.text, ok = formatProtobuf(message, 0); ok {
			return "HBase protobuf, by field number"
		}
	}

	if !isText(data) {
		if text, ok := formatProtobuf(data, 0); ok {
			v.text = text
			return "looks like protobuf, by field number"
		}
	}
	if (!utf8.Valid(data) && !isMostlyText(data)) || bytes.IndexByte(data, 0) >= 0 {
		v.binary = data
		return FormatSize(int64(len(data))) + " of binary data"
	}

	if plain, ok := encodedurl.Decode(string(data)); ok {
		data, note = []byte(plain), "URL-decoded"
	}
	v.setText(data)
	return note
}

func (v *Value) setText(data []byte) {
	start := bytes.TrimSpace(data)
	var indented bytes.Buffer
	v.isJSON = len(start) > 0 && (start[0] == '{' || start[0] == '[') && !isDeeplyNested(start) && json.Indent(&indented, start, "", "  ") == nil
	if v.isJSON {
		data = flatArray().ReplaceAllFunc(indented.Bytes(), joinIfShort)
	}
	v.text = Escape(string(data), "\n\t")
	v.isLineWithNewline = !v.isJSON && len(data) > 0 && bytes.IndexByte(data, '\n') == len(data)-1
}

// flatArray matches an indented array in which no line opens another array or object.
var flatArray = lazyregexp.New(`\[\n(?:.*[^\[{\n]\n)+? *\]`)

func joinIfShort(array []byte) []byte {
	var elements [][]byte
	for line := range bytes.Lines(bytes.TrimSpace(array[1 : len(array)-1])) {
		elements = append(elements, bytes.TrimSpace(line))
	}
	line := fmt.Appendf(nil, "[%s]", bytes.Join(elements, []byte(" ")))
	if len(line) > maxInlineArrayWidth {
		return array
	}
	return line
}

// isDeeplyNested reports whether JSON has more than maxNesting levels.
func isDeeplyNested(text []byte) bool {
	depth, quoted := 0, false
	for i := 0; i < len(text) && depth <= maxNesting; i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth--
		}
	}
	return depth > maxNesting
}

func isBinaryRune(r rune) bool {
	return (r < ' ' && r != '\n' && r != '\t' && r != '\r') || (r >= 0x7f && r < 0xa0)
}

func isText(data []byte) bool { return utf8.Valid(data) && !bytes.ContainsFunc(data, isBinaryRune) }

// isMostlyText reports whether less than a quarter of data is control characters or invalid UTF-8.
func isMostlyText(data []byte) bool {
	bad := 0
	for _, r := range string(data) {
		if r == utf8.RuneError || isBinaryRune(r) {
			bad++
		}
	}
	return 4*bad < len(data)
}

// FormatSize formats n in its largest decimal unit.
func FormatSize(n int64) string {
	if n < 1000 {
		return strconv.FormatInt(n, 10) + " B"
	}
	f, unit := float64(n), 0
	for f >= 999.95 && unit < 4 {
		f /= 1000
		unit++
	}
	return strconv.FormatFloat(f, 'f', 1, 64) + " " + [...]string{"B", "kB", "MB", "GB", "TB"}[unit]
}
