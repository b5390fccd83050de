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
	path   string
	all    listing
	filter string
	names  []string  // the children that match filter
	open   []*branch // the expanded children, in the same order
	loaded bool      // the children have been listed
	err    error     // why the children could not be listed
	done   chan struct{}
}

// treeRow is a row of the tree.
type treeRow struct {
	path  string
	depth int
	open  *branch // nil if collapsed
}

func newBranch(path string) *branch { return &branch{path: path, done: make(chan struct{})} }

// index returns the sorted position of name in d.names and whether it is present.
func (d *branch) index(name string) (int, bool) {
	return slices.BinarySearchFunc(d.names, name, children.Compare)
}

// rowsBelow returns the number of rows that the displayed descendants of d occupy.
func (d *branch) rowsBelow() int {
	n := len(d.names)
	for _, sub := range d.open {
		n += sub.rowsBelow()
	}
	return n
}

// descendantRows yields the rows of d's displayed descendants, omitting the first skip rows. depth is the
// indentation level of d's children.
func (d *branch) lines(skip, depth int) iter.Seq[treeRow] {
	return func(yield func(treeRow) bool) { d.yield(&skip, depth, yield) }
}

// yieldRows implements descendantRows. It decrements *skip for each row that it omits, and returns false if
// the consumer stopped the iteration.
func (d *branch) yield(skip *int, depth int, yield func(treeRow) bool) bool {
	next := 0
	for _, sub := range d.open {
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
		} else if !sub.yield(skip, depth+1, yield) {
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
func (d *branch) row(path string) (int, bool) {
	name, rest, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(path, d.path), "/"), "/")
	i, found := d.index(name)
	n := i
	for _, sub := range d.open {
		switch at := children.Compare(ops.Base(sub.path), name); {
		case at < 0:
			n += sub.rowsBelow()
		case at == 0 && rest != "":
			inner, ok := sub.row(path)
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
	for _, sub := range d.open {
		if zpath.Within(path, sub.path) {
			return sub.find(path)
		}
	}
	return nil
}

// expand expands the collapsed child at path.
func (d *branch) expand(path string) *branch {
	sub := newBranch(path)
	i, _ := slices.BinarySearchFunc(d.open, ops.Base(path), func(s *branch, name string) int {
		return children.Compare(ops.Base(s.path), name)
	})
	d.open = slices.Insert(d.open, i, sub)
	return sub
}

// collapse collapses the child sub and stops watching it.
func (d *branch) collapse(sub *branch) {
	d.open = slices.DeleteFunc(d.open, func(s *branch) bool { return s == sub })
	sub.stopWatching()
}

// stopWatching stops the watches of d and its expanded descendants.
func (d *branch) stopWatching() {
	close(d.done)
	for _, sub := range d.open {
		sub.stopWatching()
	}
}

// setChildren replaces the child list and collapses children that were deleted or filtered out.
func (d *branch) setChildren(all listing) {
	d.all, d.names = all, all.namesWith(d.filter)
	d.open = slices.DeleteFunc(d.open, func(sub *branch) bool {
		_, found := d.index(ops.Base(sub.path))
		if !found {
			sub.stopWatching()
		}
		return !found
	})
}
