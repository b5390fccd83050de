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

// index returns the sorted position of name in d.names and whether it is present.
func (d *branch) index(name string) (int, bool) {
	return slices.BinarySearchFunc(d.names, name, children.Compare)
}

// rowsBelow returns the number of rows that the displayed descendants of d occupy.
func (d *branch) rowsBelow() int {
	n := len(d.names)
	for _, sub := range d.expanded {
		n += sub.rowsBelow()
	}
	return n
}

// descendantRows yields the rows of d's displayed descendants, omitting the first skip rows. depth is the
// indentation level of d's children.
func (d *branch) descendantRows(skip, depth int) iter.Seq[treeRow] {
	return func(yield func(treeRow) bool) { d.yieldRows(&skip, depth, yield) }
}

// yieldRows implements descendantRows. It decrements *skip for each row that it omits, and returns false if
// the consumer stopped the iteration.
func (d *branch) yieldRows(skip *int, depth int, yield func(treeRow) bool) bool {
	next := 0
	for _, sub := range d.expanded {
		i, _ := d.index(ops.Base(sub.path))
		if !d.yieldCollapsed(next, i, skip, depth, yield) {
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
	return d.yieldCollapsed(next, len(d.names), skip, depth, yield)
}

// yieldCollapsed yields the rows of the collapsed children d.names[from:to].
func (d *branch) yieldCollapsed(from, to int, skip *int, depth int, yield func(treeRow) bool) bool {
	skipped := min(*skip, to-from)
	*skip -= skipped
	for _, name := range d.names[from+skipped : to] {
		if !yield(treeRow{path: ops.Join(d.path, name), depth: depth}) {
			return false
		}
	}
	return true
}

// rowIndex returns the index of path among the rows of d's descendants, and whether path has a row. If it has
// none, the index is that of a nearby row.
func (d *branch) rowIndex(path string) (int, bool) {
	name, rest, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(path, d.path), "/"), "/")
	i, found := d.index(name)
	n := i
	for _, sub := range d.expanded {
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
func (d *branch) find(path string) *branch {
	if d.path == path {
		return d
	}
	for _, sub := range d.expanded {
		if zpath.Within(path, sub.path) {
			return sub.find(path)
		}
	}
	return nil
}

// expand expands the collapsed child at path.
func (d *branch) expand(path string) *branch {
	sub := newBranch(path)
	i, _ := slices.BinarySearchFunc(d.expanded, ops.Base(path), func(s *branch, name string) int {
		return children.Compare(ops.Base(s.path), name)
	})
	d.expanded = slices.Insert(d.expanded, i, sub)
	return sub
}

// collapse collapses the child sub and stops watching it.
func (d *branch) collapse(sub *branch) {
	d.expanded = slices.DeleteFunc(d.expanded, func(s *branch) bool { return s == sub })
	sub.stopWatching()
}

// stopWatching stops the watches of d and its expanded descendants.
func (d *branch) stopWatching() {
	close(d.collapsed)
	for _, sub := range d.expanded {
		sub.stopWatching()
	}
}

// setChildren replaces the child list and collapses children that were deleted or filtered out.
func (d *branch) setChildren(all listing) {
	d.allChildren, d.names = all, all.namesContaining(d.filter)
	d.expanded = slices.DeleteFunc(d.expanded, func(sub *branch) bool {
		_, found := d.index(ops.Base(sub.path))
		if !found {
			sub.stopWatching()
		}
		return !found
	})
}
