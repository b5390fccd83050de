package ops

import (
	"context"
	"errors"
	"slices"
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
	var failures Failures
	var above []*Entry // stack of the last znode and its ancestors
	for v, err := range c.Scan(ctx, root, ScanOptions{Stat: opts.Stat, Depth: opts.Depth}) {
		if err != nil {
			return nil, err
		}
		e := &Entry{Path: v.Path, Name: Base(v.Path)}
		if opts.Stat && v.Err == nil {
			e.Stat = &v.Stat
		}
		if v.Err != nil {
			failures = append(failures, &Error{"ls", v.Path, v.Err})
		}
		if v.Depth > 0 {
			up := above[v.Depth-1]
			up.Children = append(up.Children, e)
		}
		above = append(above[:v.Depth], e)
	}
	return above[0], failures.OrNil()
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
	var all []Entry
	var failures Failures
	for _, p := range paths {
		some, err := c.list(ctx, p, opts)
		all = append(all, some...)
		if partial, ok := errors.AsType[Failures](err); ok {
			failures = append(failures, partial...)
			continue
		}
		if err := failures.Add(err); err != nil {
			return nil, err
		}
	}
	return all, failures.OrNil()
}

func (c *Conn) list(ctx context.Context, path string, opts ListOptions) ([]Entry, error) {
	if !opts.Recursive && !opts.Long {
		names, _, err := c.Children(ctx, path)
		slices.Sort(names)
		all := make([]Entry, len(names))
		for i, n := range names {
			all[i] = Entry{Path: Join(path, n), Name: n}
		}
		return all, err
	}
	o := WalkOptions{Stat: opts.Long}
	if !opts.Recursive {
		o.Depth = 1
	}
	top, err := c.Walk(ctx, path, o)
	if top == nil {
		return nil, err
	}
	return top.Flat(), err
}
