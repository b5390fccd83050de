package browse

import (
	"iter"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/children"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// branch is an expanded znode. Collapsed children are stored only as names, so a znode with 100,000 children
// stays cheap.
type branch struct {
	path        string
	allChildren listing
	filter      string
	names       []string  // the children that match filter
	expanded    []*branch // the expanded children, in the same order
	loaded      bool      // the children have been listed
	err         error     // why the children could not be listed
	collapsed   chan struct{}
}

// treeRow is a row of the tree.
type treeRow struct {
	path     string
	depth    int
	expanded *branch // nil if collapsed
}

func newBranch(path string) *branch { return &branch{path: path, collapsed: make(chan struct{})} }

// index returns the sorted position of name in b.names and whether it is present.
func (b *branch) index(name string) (int, bool) {
	return slices.BinarySearchFunc(b.names, name, children.Compare)
}

// rowsBelow returns the number of rows that the displayed descendants of b occupy.
func (b *branch) rowsBelow() int {
	n := len(b.names)
	for _, sub := range b.expanded {
		n += sub.rowsBelow()
	}
	return n
}

// descendantRows yields the rows of b's displayed descendants, omitting the first skip rows. depth is the
// indentation level of b's children.
func (b *branch) descendantRows(skip, depth int) iter.Seq[treeRow] {
	return func(yield func(treeRow) bool) { b.yieldRows(&skip, depth, yield) }
}

// yieldRows implements descendantRows. It decrements *skip for each row that it omits, and returns false if
// the consumer stopped the iteration.
func (b *branch) yieldRows(skip *int, depth int, yield func(treeRow) bool) bool {
	next := 0
	for _, sub := range b.expanded {
		i, _ := b.index(ops.Base(sub.path))
		if !b.yieldCollapsed(next, i, skip, depth, yield) {
			return false
		}
		next = i + 1

		if *skip > 0 {
			*skip--
		} else if !yield(treeRow{sub.path, depth, sub}) {
			return false
		}

		if n := sub.rowsBelow(); *skip >= n {
			*skip -= n
		} else if !sub.yieldRows(skip, depth+1, yield) {
			return false
		}
	}

	return b.yieldCollapsed(next, len(b.names), skip, depth, yield)
}

// yieldCollapsed yields the rows of the collapsed children b.names[from:to].
func (b *branch) yieldCollapsed(from, to int, skip *int, depth int, yield func(treeRow) bool) bool {
	skipped := min(*skip, to-from)
	*skip -= skipped
	for _, name := range b.names[from+skipped : to] {
		if !yield(treeRow{path: ops.Join(b.path, name), depth: depth}) {
			return false
		}
	}
	return true
}

// rowIndex returns the index of path among the rows of b's descendants, and whether path has a row. If it has
// none, the index is that of a nearby row.
func (b *branch) rowIndex(path string) (int, bool) {
	name, rest, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(path, b.path), "/"), "/")
	i, found := b.index(name)
	n := i
	for _, sub := range b.expanded {
		switch at := children.Compare(ops.Base(sub.path), name); {
		case at < 0:
			n += sub.rowsBelow()
		case at == 0 && rest != "":
			inner, ok := sub.rowIndex(path)
			return n + 1 + inner, ok
		}
	}
	return n, found && rest == ""
}

// find returns the expanded znode at path, or nil.
func (b *branch) find(path string) *branch {
	if b.path == path {
		return b
	}
	for _, sub := range b.expanded {
		if zpath.Within(path, sub.path) {
			return sub.find(path)
		}
	}
	return nil
}

// expand expands the collapsed child at path.
func (b *branch) expand(path string) *branch {
	sub := newBranch(path)
	i, _ := slices.BinarySearchFunc(b.expanded, ops.Base(path), func(s *branch, name string) int {
		return children.Compare(ops.Base(s.path), name)
	})
	b.expanded = slices.Insert(b.expanded, i, sub)
	return sub
}

// collapse collapses the child sub and stops watching it.
func (b *branch) collapse(sub *branch) {
	b.expanded = slices.DeleteFunc(b.expanded, func(s *branch) bool { return s == sub })
	sub.stopWatching()
}

// stopWatching stops the watches of b and its expanded descendants.
func (b *branch) stopWatching() {
	close(b.collapsed)
	for _, sub := range b.expanded {
		sub.stopWatching()
	}
}

// setChildren replaces the child list and collapses children that were deleted or filtered out.
func (b *branch) setChildren(all listing) {
	b.allChildren, b.names = all, all.namesContaining(b.filter)
	b.expanded = slices.DeleteFunc(b.expanded, func(sub *branch) bool {
		_, found := b.index(ops.Base(sub.path))
		if !found {
			sub.stopWatching()
		}
		return !found
	})
}
