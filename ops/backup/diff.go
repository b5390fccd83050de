package backup

import (
	"cmp"
	"context"
	"iter"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// Difference is a znode that differs between two trees.
type Difference struct {
	Path string // in the first tree
	A, B *Node  // nil where the tree does not have it
}

// ACL reports whether both trees have the znode, with different ACLs.
func (d Difference) ACL() bool {
	return d.A != nil && d.B != nil && !d.A.AnyACL && !d.B.AnyACL && !SameACL(d.A.acl(), d.B.acl())
}

// ErrNotInCopy is a znode that the writer of a file or folder could not read. It is an [ops.ErrNoAuth].
var ErrNotInCopy = errtext.New(ops.ErrNoAuth, "not authorized")

// denial returns why the side that denied returns is unknown.
func (d Difference) denial(a, b Tree) error {
	tree := b
	if d.denied() == d.A {
		tree = a
	}
	switch tree.(type) {
	case *File, *Folder:
		return ErrNotInCopy
	}
	return ops.ErrNoAuth
}

// denied returns the first side that could not be read, or nil.
func (d Difference) denied() *Node {
	for _, n := range []*Node{d.A, d.B} {
		if n != nil && n.Denied {
			return n
		}
	}
	return nil
}

// omitted reports whether a side has left the znode out.
func (d Difference) omitted() bool { return (d.A != nil && d.A.Omitted) || (d.B != nil && d.B.Omitted) }

// isSignificant reports whether anything differs that is not ignored.
func (d Difference) isSignificant(ignore Ignore) bool {
	return d.A == nil || d.B == nil || !ignore.sameData(d.A.Data, d.B.Data) || (!ignore.ACL && d.ACL())
}

// Diff yields the differences between two trees, in the order of names. It keeps neither in memory, and
// leaves out ephemeral znodes and keepers. What is below a znode that may not be read, or could not be when a file
// was written, is unknown and not compared. The sequence then ends with an error of the type [ops.Failures].
// An omitted subtree is one difference. A pattern of ignore may name the path in either tree.
func Diff(ctx context.Context, a, b Tree, ignore Ignore, p Progress) iter.Seq2[Difference, error] {
	return func(yield func(Difference, error) bool) {
		ignored, err := countedSubtrees(ctx, ignore.Paths)
		if err != nil {
			yield(Difference{}, err)
			return
		}
		var denied ops.Failures
		unknown := "" // the last znode that could not be read
		for d, err := range withProgress(pairs(ctx, a, b, p), p, "compared") {
			if err != nil {
				yield(d, err)
				return
			}
			for _, n := range []*Node{d.A, d.B} {
				if n != nil {
					ignored.tally.SeeValue(n.Data)
				}
			}
			inA, inB := ignored.cover(d.Path), ignored.cover(absolutePath(relativePath(d.Path, a.Root()), b.Root()))
			switch {
			case inA, inB, unknown != "" && zpath.Within(d.Path, unknown):
			case recipelayout.IsKeeper(d.Path) && d.Path != a.Root():
			case d.denied() != nil:
				unknown = d.Path
				denied = append(denied, &ops.Error{Op: "get", Path: d.denied().Path, Err: d.denial(a, b)})
			case d.omitted():
				unknown = d.Path
				if !yield(d, nil) {
					return
				}
			case d.A != nil && d.A.Ephemeral, d.B != nil && d.B.Ephemeral:
			case d.isSignificant(ignore) && !yield(d, nil):
				return
			}
		}
		if len(denied) > 0 {
			yield(Difference{}, denied)
		}
	}
}

// pairs yields the znodes of two trees, those at the same place together.
func pairs(ctx context.Context, a, b Tree, p Progress) iter.Seq2[Difference, error] {
	return func(yield func(Difference, error) bool) {
		x, errX := newSide(ctx, a, p)
		y, errY := newSide(ctx, b, p)
		defer x.stop()
		defer y.stop()
		for {
			if err := cmp.Or(errX, errY); err != nil {
				yield(Difference{}, err)
				return
			}
			var d Difference
			switch order := x.order(y); {
			case x.head == nil && y.head == nil:
				return
			case order < 0:
				d = Difference{A: x.head}
			case order > 0:
				d = Difference{B: y.head}
			default:
				d = Difference{A: x.head, B: y.head}
			}
			if d.A != nil {
				d.Path = x.head.Path
				errX = x.advance()
			}
			if d.B != nil {
				d.Path = absolutePath(relativePath(y.head.Path, b.Root()), a.Root())
				errY = y.advance()
			}
			if !yield(d, nil) {
				return
			}
		}
	}
}

// side is one of two trees that are read side by side.
type side struct {
	root string
	next func() (Node, error, bool)
	stop func()
	head *Node // nil at the end
}

func newSide(ctx context.Context, t Tree, p Progress) (*side, error) {
	nodes, err := inOrder(ctx, t, p)
	if err != nil {
		return &side{stop: func() {}}, err
	}
	s := &side{root: t.Root()}
	s.next, s.stop = iter.Pull2(nodes)
	return s, s.advance()
}

func (s *side) advance() error {
	s.head = nil
	n, err, ok := s.next()
	if ok && err == nil {
		s.head = &n
	}
	return err
}

// order says which side has the next znode: less than 0 is s, more is the other one, and 0 both.
func (s *side) order(other *side) int {
	switch {
	case s.head == nil:
		return 1
	case other.head == nil:
		return -1
	}
	return comparePaths(relativePath(s.head.Path, s.root), relativePath(other.head.Path, other.root))
}
