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
type dir struct {
	path   string
	all    listing
	filter string
	names  []string // the children that match filter
	open   []*dir   // the expanded children, in the same order
	read   bool     // the children have been listed
	err    error    // why the children could not be listed
	done   chan struct{}
}

// line is a row of the tree.
type line struct {
	path  string
	depth int
	open  *dir // nil if collapsed
}

func newDir(path string) *dir { return &dir{path: path, done: make(chan struct{})} }

// index returns the sorted position of name in d.names and whether it is present.
func (d *dir) index(name string) (int, bool) {
	return slices.BinarySearchFunc(d.names, name, children.Compare)
}

// below is the number of rows below d.
func (d *dir) below() int {
	n := len(d.names)
	for _, sub := range d.open {
		n += sub.below()
	}
	return n
}

// lines yields the rows below d, after skipping a number of them.
func (d *dir) lines(skip, depth int) iter.Seq[line] {
	return func(yield func(line) bool) { d.yield(&skip, depth, yield) }
}

func (d *dir) yield(skip *int, depth int, yield func(line) bool) bool {
	next := 0
	for _, sub := range d.open {
		i, _ := d.index(ops.Base(sub.path))
		if !d.closed(next, i, skip, depth, yield) {
			return false
		}
		next = i + 1
		if *skip > 0 {
			*skip--
		} else if !yield(line{sub.path, depth, sub}) {
			return false
		}
		if n := sub.below(); *skip >= n {
			*skip -= n
		} else if !sub.yield(skip, depth+1, yield) {
			return false
		}
	}
	return d.closed(next, len(d.names), skip, depth, yield)
}

// yieldCollapsed yields the rows of the collapsed children d.names[from:to].
func (d *dir) closed(from, to int, skip *int, depth int, yield func(line) bool) bool {
	skipped := min(*skip, to-from)
	*skip -= skipped
	for _, name := range d.names[from+skipped : to] {
		if !yield(line{path: ops.Join(d.path, name), depth: depth}) {
			return false
		}
	}
	return true
}

// row returns how many rows below d come before path, and whether path is a row.
func (d *dir) row(path string) (int, bool) {
	name, rest, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(path, d.path), "/"), "/")
	i, found := d.index(name)
	n := i
	for _, sub := range d.open {
		switch at := children.Compare(ops.Base(sub.path), name); {
		case at < 0:
			n += sub.below()
		case at == 0 && rest != "":
			inner, ok := sub.row(path)
			return n + 1 + inner, ok
		}
	}
	return n, found && rest == ""
}

// find returns the expanded znode at path, or nil.
func (d *dir) find(path string) *dir {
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
func (d *dir) expand(path string) *dir {
	sub := newDir(path)
	i, _ := slices.BinarySearchFunc(d.open, ops.Base(path), func(s *dir, name string) int {
		return children.Compare(ops.Base(s.path), name)
	})
	d.open = slices.Insert(d.open, i, sub)
	return sub
}

// collapse collapses the child sub and stops watching it.
func (d *dir) collapse(sub *dir) {
	d.open = slices.DeleteFunc(d.open, func(s *dir) bool { return s == sub })
	sub.end()
}

// stopWatching stops the watches of d and its expanded descendants.
func (d *dir) end() {
	close(d.done)
	for _, sub := range d.open {
		sub.end()
	}
}

// setChildren replaces the child list and collapses children that were deleted or filtered out.
func (d *dir) list(all listing) {
	d.all, d.names = all, all.namesWith(d.filter)
	d.open = slices.DeleteFunc(d.open, func(sub *dir) bool {
		_, found := d.index(ops.Base(sub.path))
		if !found {
			sub.end()
		}
		return !found
	})
}
