package backup

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"unicode"

	"github.com/klauspost/compress/zstd"
	"gopkg.in/yaml.v3"
)

// Format is how a file is written. The zero value is lines of JSON.
type Format struct {
	YAML bool
	Zstd bool // compressed
	Gzip bool // compressed, unless Zstd is set
}

// writer writes records.
type writer struct {
	encode func(record) error
	node   func(Node) error
	finish func() error
}

func newWriter(w io.Writer, f Format) (*writer, error) {
	out := writer{finish: func() error { return nil }}
	if f.Zstd {
		z, err := zstd.NewWriter(w, zstd.WithEncoderConcurrency(1))
		if err != nil {
			return nil, err
		}
		w, out.finish = z, z.Close
	} else if f.Gzip {
		z := gzip.NewWriter(w)
		w, out.finish = z, z.Close
	}
	if f.YAML {
		separator := ""
		out.encode = func(r record) error {
			_, err := io.WriteString(w, separator)
			separator = "---\n"
			enc := yaml.NewEncoder(w) // one for all records would keep them in memory
			enc.SetIndent(2)
			return errors.Join(err, enc.Encode(r), enc.Close())
		}
		out.node = func(n Node) error { return out.encode(recordOf(n)) }
		return &out, nil
	}
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	out.encode = func(r record) error { return enc.Encode(r) }
	var line []byte
	out.node = func(n Node) error {
		line = appendNode(line[:0], n)
		_, err := w.Write(line)
		return err
	}
	return &out, nil
}

// text is a string that YAML returns unchanged.
type text string

// MarshalYAML puts text between double quotes if another style could change it: YAML folds line
// breaks, and editors change blanks at the ends of lines.
func (t text) MarshalYAML() (any, error) {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: string(t)}
	if s := string(t); strings.ContainsFunc(s, isOdd) || strings.HasPrefix(s, "\n") || strings.HasPrefix(s, " ") ||
		strings.Contains(s, " \n") || strings.HasSuffix(s, " ") || strings.HasSuffix(s, "\n\n") || s == "\n" {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n, nil
}

func isOdd(r rune) bool {
	return r != '\n' && (!unicode.IsPrint(r) || r == unicode.ReplacementChar)
}
