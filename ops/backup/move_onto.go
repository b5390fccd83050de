package backup

import (
	"bytes"
	"cmp"
	"context"
	"iter"
)

// Onto overlays the move's snapshot on an earlier copy with the same root. This reconstructs the whole
// subtree after an interrupted move has deleted part of the source. check is called for each znode of the
// earlier copy whose value or ACL would be replaced; an error from check stops the iteration.
func (m *Move) Onto(earlier Tree, check func(Node) error) Tree { return &mergedTree{m, earlier, check} }

// mergedTree is the [Tree] returned by [Move.Onto].
type mergedTree struct {
	*Move

	earlier Tree
	check   func(Node) error
}

// Nodes yields the znodes of both trees in name order.
func (m *mergedTree) Nodes(ctx context.Context) iter.Seq2[Node, error] {
	return func(yield func(Node, error) bool) {
		if err := m.merge(ctx, func(n Node) bool { return yield(n, nil) }); err != nil {
			yield(Node{}, err)
		}
	}
}

func (m *mergedTree) merge(ctx context.Context, yield func(Node) bool) error {
	earlier, err := sortedNodes(ctx, m.earlier, nil)
	if err != nil {
		return err
	}

	next, stop := iter.Pull2(m.Move.Nodes(ctx))
	defer stop()
	n, failed, more := next()
	for old, err := range earlier {
		for ; more && failed == nil && comparePaths(n.Path, old.Path) < 0; n, failed, more = next() {
			if !yield(n) {
				return nil
			}
		}
		if err != nil || failed != nil {
			return cmp.Or(err, failed)
		}

		if more && n.Path == old.Path {
			if !bytes.Equal(n.Data, old.Data) || !SameACL(n.effectiveACL(), old.effectiveACL()) {
				if err := m.check(old); err != nil {
					return err
				}
			}
			n.Counters = Counters{Sequence: max(n.Sequence, old.Sequence), Version: max(n.Version, old.Version)}
			old = n
			n, failed, more = next()
		}

		if !yield(old) {
			return nil
		}
	}

	for more && failed == nil && yield(n) {
		n, failed, more = next()
	}
	return failed
}
