package render

import "iter"

// Parts is a view whose text form is several views in sequence. JSON and YAML show Value.
type Parts struct {
	Value any
	Views []View
}

func (parts Parts) values() (shape, iter.Seq2[any, error]) { return singleValue(parts.Value) }

// rows returns nil, because the parts have different columns and cannot form one table.
func (parts Parts) rows() ([]string, iter.Seq2[[]any, error]) { return nil, nil }

func (parts Parts) text(p *textWriter) error {
	for i, v := range parts.Views {
		if i > 0 && p.terminal {
			p.WriteByte('\n')
		}
		if err := p.writeView(v); err != nil {
			return err
		}
	}
	return nil
}
