package render

import (
	"iter"

	"github.com/zooctl/zooctl/cmd/internal/report/valuetext"
	"github.com/zooctl/zooctl/internal/text/palette"
)

// Field is one line of a Record.
type Field struct {
	Name  string
	Value any // any type that Column.Cell may return
}

// Record is a single object, with a line for each field. JSON and YAML show Value.
type Record struct {
	Value  any
	Fields []Field
}

func (r Record) values() (shape, iter.Seq2[any, error]) { return singleValue(r.Value) }

func (r Record) rows() ([]string, iter.Seq2[[]any, error]) {
	return []string{"field", "value"}, func(yield func([]any, error) bool) {
		for _, f := range r.Fields {
			if !yield([]any{f.Name, f.Value}, nil) {
				return
			}
		}
	}
}

func (r Record) text(p *textWriter) error {
	if !p.terminal {
		_, rows := r.rows()
		return p.writeTable(nil, rows)
	}

	return p.writeBorderlessTable(nil, func(yield func([]any, error) bool) {
		for _, f := range r.Fields {
			value := p.formatCell(f.Value)
			value.isNumber = false // a record mixes types, so do not right-align numbers
			if !yield([]any{styledCell(palette.Faint.Text(f.Name)), value}, nil) {
				return
			}
		}
	})
}

// Text is a short plain-text result. JSON and YAML show Value.
type Text struct {
	Text    string // without the last newline
	Value   any
	OneLine bool // Text is one field, whose tabs and line breaks are escaped as in a table
}

func (t Text) values() (shape, iter.Seq2[any, error]) { return singleValue(t.Value) }

// rows returns nil, because a Text has no tabular form.
func (t Text) rows() ([]string, iter.Seq2[[]any, error]) { return nil, nil }

func (t Text) text(p *textWriter) error {
	s := t.Text
	if t.OneLine {
		s = p.sanitize(s)
	} else if p.terminal {
		s = valuetext.Escape(s, "\n\t")
	}
	p.WriteString(s)
	return p.WriteByte('\n')
}

// Silent is a result without text output. JSON and YAML show Value.
type Silent struct{ Value any }

func (s Silent) values() (shape, iter.Seq2[any, error]) { return singleValue(s.Value) }

// rows returns nil, because a Silent has no tabular form.
func (s Silent) rows() ([]string, iter.Seq2[[]any, error]) { return nil, nil }

func (s Silent) text(*textWriter) error { return nil }

// Listed is a view that prints Table in the text formats, and the single object Value in JSON and YAML.
type Listed[T any] struct {
	Value any
	Table[T]
}

func (l Listed[T]) values() (shape, iter.Seq2[any, error]) { return singleValue(l.Value) }
