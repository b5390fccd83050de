package render

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
)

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
	var b bytes.Buffer
	enc := json.NewEncoder(jsonWriter{&b, terminal})
	enc.SetEscapeHTML(false)
	err := enc.Encode(withEmptySlices(v))
	return withHexIDs(bytes.TrimSuffix(b.Bytes(), []byte("\n"))), err
}

// JSONWriter returns a writer that makes JSON safe for a terminal by escaping control characters. Each Write
// must contain complete JSON values.
func JSONWriter(w io.Writer) io.Writer { return jsonWriter{w, true} }

// jsonWriter escapes control characters in JSON if terminal is set. It expects one complete value per Write,
// as [json.Encoder] provides.
type jsonWriter struct {
	io.Writer

	terminal bool
}

func (w jsonWriter) Write(b []byte) (int, error) {
	if !w.terminal {
		return w.Writer.Write(b)
	}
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
