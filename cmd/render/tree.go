package render

import "iter"

// Tree is a hierarchy. JSON and YAML show Root.
type Tree[T any] struct {
	Root     T
	Label    func(T) string
	Children func(T) []T
}

func (t Tree[T]) values() (shape, iter.Seq2[any, error]) { return single(t.Root) }

// rows returns no table: a tree is drawn with lines.
func (t Tree[T]) rows() ([]string, iter.Seq2[[]any, error]) { return nil, nil }

func (t Tree[T]) text(p *page) error {
	p.WriteString(p.paint(bold, p.clean(t.Label(t.Root))))
	if err := p.WriteByte('\n'); err != nil {
		return err
	}
	return t.below(p, t.Root, "")
}

// below draws the descendants of node. The length of a ZooKeeper path bounds the recursion.
func (t Tree[T]) below(p *page, node T, indent string) error {
	children := t.Children(node)
	for i, c := range children {
		branch, deeper := "├── ", "│   "
		if i == len(children)-1 {
			branch, deeper = "└── ", "    "
		}
		p.WriteString(p.paint(faint, indent+branch))
		p.WriteString(p.clean(t.Label(c)))
		if err := p.WriteByte('\n'); err != nil {
			return err
		}
		if err := t.below(p, c, indent+deeper); err != nil {
			return err
		}
	}
	return nil
}
