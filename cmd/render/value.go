package render

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/ops/content"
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

// displayValue is znode data formatted for display.
type displayValue struct {
	notes    []string // how the text differs from the stored bytes
	text     string   // safe for a terminal
	isJSON   bool
	binary   []byte // data in an unknown format, which has no text
	tooLarge bool   // the value has no text, because it exceeds maxDecompressedBytes
}

// Readable formats data for a terminal, with control characters escaped. If the text is decoded
// from another form, its first line says so.
func Readable(data []byte) string {
	return decodeForDisplay(data).withHexDump(false).styled(false).Plain
}

// Styled is [Readable] with colours.
func Styled(data []byte) palette.Text { return decodeForDisplay(data).withHexDump(false).styled(true) }

func (w *textWriter) formatData(data []byte) string {
	return w.renderStyled(decodeForDisplay(data).withHexDump(w.wide).styled(w.colour))
}

// withHexDump gives binary data a hex dump as its text. The dump is truncated unless whole is set.
func (v displayValue) withHexDump(whole bool) displayValue {
	shown := v.binary
	if !whole && len(shown) > maxHexDumpBytes {
		shown = shown[:maxHexDumpBytes]
		v.notes = append(v.notes, fmt.Sprintf("showing %d bytes, or all with -o wide", maxHexDumpBytes))
	}
	v.text += hex.Dump(shown)
	return v
}

// styled returns the text for display, preceded by a line of notes if there are any.
func (v displayValue) styled(colourJSON bool) palette.Text {
	text := palette.Text{Plain: v.text}
	if v.isJSON && colourJSON {
		text.Spans = jsonSpans(v.text)
	}
	if len(v.notes) == 0 {
		return text
	}
	return palette.Join(palette.Faint.Text(v.notesText()), palette.Plain.Text("\n"), text)
}

func (v displayValue) notesText() string { return "(" + strings.Join(v.notes, "; ") + ")" }

// decodeForDisplay decompresses data if necessary, detects its format and converts it to text.
func decodeForDisplay(data []byte) displayValue {
	var v displayValue
	if plain, err := content.Decode(data, "auto"); err == nil && !bytes.Equal(plain, data) {
		v.notes = append(v.notes, formatSize(int64(len(plain)))+", stored compressed in "+formatSize(int64(len(data))))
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
func (v *displayValue) format(data []byte) (note string) {
	if message, ok := cutHBasePrefix(data); ok {
		if v.text, ok = formatProtobuf(message, 0); ok {
			return "HBase protobuf, by field number"
		}
	}
	if isLatin1(data) {
		letters := make([]rune, len(data))
		for i, b := range data {
			letters[i] = rune(b)
		}
		v.setText([]byte(string(letters)))
		return "not UTF-8, shown as Latin-1"
	}
	if !isText(data) {
		if text, ok := formatProtobuf(data, 0); ok {
			v.text = text
			return "looks like protobuf, by field number"
		}
	}
	if (!utf8.Valid(data) && !isMostlyText(data)) || bytes.IndexByte(data, 0) >= 0 {
		v.binary = data
		return formatSize(int64(len(data))) + " of binary data"
	}
	if plain, ok := decodeURL(string(data)); ok {
		data, note = []byte(plain), "URL-decoded"
	}
	v.setText(data)
	return note
}

func (v *displayValue) setText(data []byte) {
	start := bytes.TrimSpace(data)
	var indented bytes.Buffer
	v.isJSON = len(start) > 0 && (start[0] == '{' || start[0] == '[') && !isDeeplyNested(start) && json.Indent(&indented, start, "", "  ") == nil
	if v.isJSON {
		data = flatArray().ReplaceAllFunc(indented.Bytes(), joinIfShort)
	}
	v.text = escape(string(data), "\n\t")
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

// isLatin1 reports whether data is probably ISO 8859-1 text: it is not valid UTF-8, has only printable
// characters, and is at least one third ASCII.
func isLatin1(data []byte) bool {
	ascii := 0
	for _, b := range data {
		if isBinaryRune(rune(b)) {
			return false
		}
		if b < utf8.RuneSelf {
			ascii++
		}
	}
	return 3*ascii >= len(data) && !utf8.Valid(data)
}

// ReadableName decodes the components of path that are percent-encoded URLs, such as those that Dubbo
// registers. The result is not escaped for a terminal.
func ReadableName(path string) string {
	if !strings.Contains(path, "%") {
		return path
	}
	names := strings.Split(path, "/")
	for i, name := range names {
		if plain, ok := decodeURL(name); ok {
			names[i] = plain
		}
	}
	return strings.Join(names, "/")
}

// decodeURL percent-decodes text and reports whether the result is a complete URL. A znode name cannot
// contain "://", so a decoded URL cannot be mistaken for the name of another znode.
func decodeURL(text string) (string, bool) {
	if !strings.Contains(text, "%") || strings.ContainsAny(text, "/: \n\"") {
		return "", false
	}
	plain, err := url.PathUnescape(text)
	return plain, err == nil && strings.Contains(plain, "://")
}
