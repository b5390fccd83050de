package ops

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
)

// Entry is one znode of a listing.
type Entry struct {
	Path     string   `json:"path" yaml:"path"`
	Name     string   `json:"name" yaml:"name"`
	Stat     *Stat    `json:"stat,omitempty" yaml:"stat,omitempty"` // nil if it was not requested or could not be read
	Children []*Entry `json:"-" yaml:"-"`                           // set only when a subtree is walked
}

// WalkOptions selects the znodes of a walk and the data that it reads.
type WalkOptions struct {
	Stat  bool // read the Stat of every znode
	Depth int  // maximum levels below the root; 0 means no limit
}

// Walk reads the subtree at root into a tree of entries, with children sorted by name. It skips znodes that
// are deleted during the walk, but root must exist. If some znodes cannot be read, Walk returns the rest of
// the tree and [Failures].
func (c *Conn) Walk(ctx context.Context, root string, opts WalkOptions) (*Entry, error) {
	trees, failures, err := c.walkAll(ctx, []string{root}, opts)
	switch {
	case err != nil:
		return nil, err
	case len(trees) == 0:
		return nil, failures[0] // the root is missing
	}
	return trees[0], failures.OrNil()
}

// walkAll returns a tree for each root that exists. The failures are the missing roots and the unreadable znodes.
func (c *Conn) walkAll(ctx context.Context, roots []string, opts WalkOptions) (trees []*Entry, failures Failures, err error) {
	var above []*Entry // stack of the last znode and its ancestors
	for v, err := range c.ScanAll(ctx, roots, ScanOptions{Stat: opts.Stat, Depth: opts.Depth}) {
		if err != nil {
			if err := failures.Add(err); err != nil {
				return nil, nil, err
			}
			continue
		}

		e := &Entry{Path: v.Path, Name: Base(v.Path)}
		if opts.Stat && v.Err == nil {
			e.Stat = &v.Stat
		}
		if v.Err != nil {
			failures = append(failures, &Error{"ls", v.Path, v.Err})
		}

		if v.Depth == 0 {
			trees = append(trees, e)
		} else {
			up := above[v.Depth-1]
			up.Children = append(up.Children, e)
		}
		above = append(above[:v.Depth], e)
	}
	return trees, failures, nil
}

// Flat returns the entries below e, parents before children.
func (e *Entry) Flat() []Entry { return e.appendDescendants(nil) }

func (e *Entry) appendDescendants(all []Entry) []Entry {
	for _, c := range e.Children {
		all = c.appendDescendants(append(all, *c))
	}
	return all
}

// ListOptions configures [Conn.List].
type ListOptions struct {
	Recursive bool // the whole subtree, parents before children
	Long      bool // with the Stat of each znode
}

// List returns the children of the znodes at paths, sorted by name. If some znodes cannot be read, the error
// is of the type [Failures], and the list contains all others.
func (c *Conn) List(ctx context.Context, paths []string, opts ListOptions) ([]Entry, error) {
	if !opts.Recursive && !opts.Long {
		return c.listNames(ctx, paths)
	}

	walk := WalkOptions{Stat: opts.Long}
	if !opts.Recursive {
		walk.Depth = 1
	}
	trees, failures, err := c.walkAll(ctx, paths, walk)
	if err != nil {
		return nil, err
	}

	var all []Entry
	for _, tree := range trees {
		all = tree.appendDescendants(all)
	}
	return all, failures.OrNil()
}

// listNames implements [Conn.List] without options.
func (c *Conn) listNames(ctx context.Context, paths []string) ([]Entry, error) {
	parents, err := newVisits("ls", paths)
	if err != nil {
		return nil, err
	}
	if err := (bulkReader{c: c}).readEach(ctx, parents, wire.OpGetChildren2); err != nil {
		return nil, err
	}

	var all []Entry
	var failures Failures
	for _, v := range parents {
		if v.Err != nil {
			failures = append(failures, &Error{"ls", v.Path, v.Err})
		}
		slices.Sort(v.Children)
		for _, name := range v.Children {
			all = append(all, Entry{Path: Join(v.Path, name), Name: name})
		}
	}
	return all, failures.OrNil()
}
