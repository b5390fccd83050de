package render

import (
	"bufio"
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
)

// jsonOptions encode as [json.Marshal] does, but leave HTML unescaped and show a nil slice as [] instead of null. A nil
// []byte becomes "".
var jsonOptions = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.FormatNilSliceAsNull(false), jsontext.EscapeForHTML(false))

// writeJSON writes v as JSON. A list is an array with one element per line, so that it can be written
// incrementally and read line by line. A stream is JSON Lines. A single value is indented on a terminal.
func (p Printer) writeJSON(w *bufio.Writer, v View) error {
	form, values := v.values()
	if form != shapeList {
		for value, err := range values {
			if err == nil {
				err = p.writeJSONValue(w, value, form == shapeSingle && p.Terminal)
			}
			if err == nil && form == shapeStream {
				err = w.Flush()
			}
			if err != nil {
				return err
			}
		}
		return nil
	}

	n := 0
	for value, err := range values {
		if err != nil {
			return err // leave the array unclosed so that partial output is not valid JSON
		}
		line, err := compactJSON(value, p.Terminal)
		if err != nil {
			return err
		}

		open := ",\n"
		if n == 0 {
			open = "[\n"
		}
		w.WriteString(open)
		if _, err := w.Write(line); err != nil {
			return err
		}
		n++
	}

	end := "\n]\n"
	if n == 0 {
		end = "[]\n"
	}
	_, err := w.WriteString(end)
	return err
}

// writeJSONValue writes one value and a newline.
func (p Printer) writeJSONValue(w *bufio.Writer, value any, indent bool) error {
	text, err := compactJSON(value, p.Terminal)
	if err != nil {
		return err
	}

	if indent {
		var b bytes.Buffer
		if err := json.Indent(&b, text, "", "  "); err != nil {
			return err
		}
		text = b.Bytes()
	}

	_, err = w.Write(append(text, '\n'))
	return err
}

// compactJSON encodes v as single-line JSON without a trailing newline.
func compactJSON(v any, terminal bool) ([]byte, error) {
	text, err := jsonv2.Marshal(v, jsonOptions)
	if err != nil {
		return nil, err
	}

	if terminal {
		text = escapeQuoted(text)
	}
	return withHexIDs(text), nil
}

// JSONWriter returns a writer that makes JSON safe for a terminal by escaping control characters. Each Write
// must contain complete JSON values.
func JSONWriter(w io.Writer) io.Writer { return jsonWriter{w} }

// jsonWriter escapes control characters in JSON. It expects one complete value per Write, as [json.Encoder] provides.
type jsonWriter struct{ io.Writer }

func (w jsonWriter) Write(b []byte) (int, error) {
	if _, err := w.Writer.Write(escapeQuoted(b)); err != nil {
		return 0, err
	}
	return len(b), nil
}

// escapeQuoted replaces the control characters that JSON and YAML encoders leave in quoted strings with
// \uXXXX escapes. The decoded value does not change. No parsing is needed, because these characters never
// occur outside quotes.
func escapeQuoted(b []byte) []byte {
	if !bytes.ContainsFunc(b, isUnescapedControl) {
		return b
	}

	safe := make([]byte, 0, len(b)+64)
	for _, r := range string(b) {
		if isUnescapedControl(r) {
			safe = fmt.Appendf(safe, `\u%04x`, r)
		} else {
			safe = utf8.AppendRune(safe, r)
		}
	}
	return safe
}

// isUnescapedControl reports whether r is a control character that an encoder may leave unescaped. Characters
// below U+0020 are excluded: they are either already escaped or whitespace between values.
func isUnescapedControl(r rune) bool { return r >= ' ' && valuetext.IsControl(r) }
