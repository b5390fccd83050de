package status

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// reader reads the znodes of one recipe. A missing znode counts as empty, because recipes create znodes
// lazily and clients leave at any time. The methods return ok = false if a znode cannot be read.
type reader struct {
	reads *combiner

	unreadable ops.Failures
	err        error // a session error, which fails the whole report
}

// newLoneReader returns a reader that does not combine its reads with those of others.
func newLoneReader(ctx context.Context, conn *ops.Conn) *reader {
	return &reader{reads: newCombiner(ctx, conn, 1)}
}

// znode is a znode that was read successfully.
type znode struct {
	path string
	name string
	ops.Found
}

// fetch returns a result for each path, or nil after a session error.
func (r *reader) fetch(paths []string, want ops.Want) []ops.Found {
	if r.err != nil || len(paths) == 0 {
		return nil
	}

	var found []ops.Found
	found, r.err = r.reads.readAll(paths, want)
	return found
}

// recordUnreadable records that a znode is unreadable or invalid.
func (r *reader) recordUnreadable(path string, err error) {
	r.unreadable = append(r.unreadable, &ops.Error{Op: "status", Path: path, Err: err})
}

// readZnodes returns the znodes at paths that exist, in order.
func (r *reader) readZnodes(paths []string, want ops.Want) (all []znode, ok bool) {
	ok = true
	found := r.fetch(paths, want)
	for i, path := range paths[:len(found)] {
		switch f := found[i]; {
		case f.Err == nil:
			all = append(all, znode{path, ops.Base(path), f})
		case !errors.Is(f.Err, ops.ErrNoNode):
			r.recordUnreadable(path, f.Err)
			ok = false
		}
	}
	return all, ok
}

// readZnode returns the znode at path, or the zero value if it does not exist.
func (r *reader) readZnode(path string, want ops.Want) (z znode, ok bool) {
	all, ok := r.readZnodes([]string{path}, want)
	if len(all) == 0 {
		return znode{}, ok
	}
	return all[0], ok
}

// The parts of a znode to read. Lists and counts of children exclude a lock's placeholder.
var (
	wantStat  = ops.Want{Stat: true}
	wantValue = ops.Want{Data: true}
	wantNames = ops.Want{Children: true, HidePlaceholders: true}
	wantCount = ops.Want{Stat: true, HidePlaceholders: true}
)

// listChildren returns the names of a znode's children, unsorted.
func (r *reader) listChildren(path string) (names []string, ok bool) {
	z, ok := r.readZnode(path, wantNames)
	return z.Children, ok
}

// listing holds the names of a znode's children, unsorted.
type listing struct {
	names      []string
	unreadable bool
}

// listEach lists several children of parent in one step, and returns the listings by the children's names.
func (r *reader) listEach(parent string, names []string) map[string]listing {
	paths := childPaths(parent, names)
	listings := make(map[string]listing)
	for i, f := range r.fetch(paths, wantNames) {
		unreadable := f.Err != nil && !errors.Is(f.Err, ops.ErrNoNode)
		if unreadable {
			r.recordUnreadable(paths[i], f.Err)
		}
		listings[names[i]] = listing{f.Children, unreadable}
	}
	return listings
}

// countChildren returns the number of children without listing them.
func (r *reader) countChildren(path string) Metric[int] {
	z, ok := r.readZnode(path, wantCount)
	return knownIf(int(z.Stat.NumChildren), ok)
}

// childPaths joins each name to the parent path.
func childPaths(parent string, names []string) []string {
	paths := make([]string, len(names))
	for i, name := range names {
		paths[i] = ops.Join(parent, name)
	}
	return paths
}

// filterNames returns the names for which keep is true.
func filterNames(names []string, keep func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !keep(name) })
}
