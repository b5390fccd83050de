package render

import (
	"encoding/base64"
	"iter"
	"slices"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// Datum is the bytes of one znode.
type Datum struct {
	Name  string // heading shown on a terminal if there are several values
	Bytes []byte
	Value any // the JSON and YAML form; embed a Payload for the bytes
}

// Data is a view of znode values. A pipe receives the exact bytes, concatenated. On a terminal, JSON is
// indented, long binary data is truncated, control bytes are escaped, and a final newline is added. JSON and
// YAML output is the single Datum's Value, or a list of Values if Many is set.
type Data struct {
	Items []Datum
	Many  bool
	Lines bool // end each Datum with a newline in a pipe, too

	Stream iter.Seq[Datum] // replaces Items, so that only one Datum is in memory at a time
}

func (d Data) all() iter.Seq[Datum] {
	if d.Stream != nil {
		return d.Stream
	}
	return slices.Values(d.Items)
}

func (d Data) values() (shape, iter.Seq2[any, error]) {
	form := shapeList
	if !d.Many && (len(d.Items) == 1 || d.Stream != nil) {
		form = shapeSingle
	}
	return form, func(yield func(any, error) bool) {
		for item := range d.all() {
			if !yield(item.Value, nil) {
				return
			}
		}
	}
}

func (d Data) rows() ([]string, iter.Seq2[[]any, error]) {
	return []string{"path", "data"}, func(yield func([]any, error) bool) {
		for item := range d.all() {
			if !yield([]any{item.Name, string(item.Bytes)}, nil) {
				return
			}
		}
	}
}

func (d Data) text(p *textWriter) error {
	first := true
	for item := range d.all() {
		if !p.terminal {
			if _, err := p.Write(item.Bytes); err != nil {
				return err
			}
			if d.Lines {
				p.WriteByte('\n')
			}
			continue
		}

		if d.Many {
			if !first {
				p.WriteByte('\n')
			}
			first = false
			p.WriteString(p.paint(palette.Bold, p.formatPath(item.Name)) + "\n")
		}

		s := p.formatData(item.Bytes)
		p.WriteString(s)
		if s != "" && s[len(s)-1] != '\n' {
			p.WriteByte('\n')
		}
	}
	return nil
}

// Payload encodes bytes in JSON, as "data" if they are valid UTF-8 and as "data_b64" otherwise. Embed it in a
// struct to add that field.
type Payload struct {
	Data    *string `json:"data,omitempty"`
	DataB64 *string `json:"data_b64,omitempty"`
}

// Bytes returns the Payload for b. Nil or empty data becomes the empty string.
func Bytes(b []byte) Payload {
	s := string(b)
	if utf8.ValidString(s) {
		return Payload{Data: &s}
	}
	s = base64.StdEncoding.EncodeToString(b)
	return Payload{DataB64: &s}
}
