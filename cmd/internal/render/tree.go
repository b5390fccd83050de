package render

import (
	"iter"

	"github.com/zooctl/zooctl/internal/text/palette"
)

// Tree is a view that draws a hierarchy like tree(1). JSON and YAML show Root.
type Tree[T any] struct {
	Root     T
	Label    func(T) string
	Children func(T) []T
	Spans    func(T) []palette.Span // the styles of the label; may be nil
}

func (t Tree[T]) values() (shape, iter.Seq2[any, error]) { return singleValue(t.Root) }

// rows returns nil, because a Tree has no tabular form.
func (t Tree[T]) rows() ([]string, iter.Seq2[[]any, error]) { return nil, nil }

func (t Tree[T]) text(p *textWriter) error {
	root := t.label(p, t.Root)
	if root.Spans == nil {
		root = palette.Bold.Text(root.Plain)
	}
	p.WriteString(p.renderStyled(root))
	if err := p.WriteByte('\n'); err != nil {
		return err
	}
	return t.drawChildren(p, t.Root, "")
}

func (t Tree[T]) label(p *textWriter, node T) palette.Text {
	if t.Spans == nil || !p.colour {
		return palette.Text{Plain: p.sanitize(t.Label(node))}
	}
	return palette.Text{Plain: t.Label(node), Spans: t.Spans(node)}.Map(p.sanitize)
}

// drawChildren draws the descendants of node. The length of a ZooKeeper path bounds the recursion.
func (t Tree[T]) drawChildren(p *textWriter, node T, indent string) error {
	children := t.Children(node)
	for i, c := range children {
		branch, deeper := "├── ", "│   "
		if i == len(children)-1 {
			branch, deeper = "└── ", "    "
		}

		p.WriteString(p.paint(palette.Faint, indent+branch))
		p.WriteString(p.renderStyled(t.label(p, c)))
		if err := p.WriteByte('\n'); err != nil {
			return err
		}

		if err := t.drawChildren(p, c, indent+deeper); err != nil {
			return err
		}
	}
	return nil
}
