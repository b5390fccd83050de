package watch

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// pollChanges reads the given znodes without their values, and returns those that have changed without a
// pending notice. It also reads any children that have appeared or disappeared, and adds them to polled.
//
// A changed ACL may be part of a recursive change that has hidden events, so the znode's descendants are read too.
func (w *Watcher) pollChanges(ctx context.Context, polled map[string]bool) (silent []ops.Notice, err error) {
	paths, err := w.dropUnchanged(ctx, slices.Collect(maps.Keys(polled)))
	if err != nil {
		return nil, err
	}

	aclVersions, swept := make(map[*cacheEntry]int32), make(map[string]bool)
	for len(paths) > 0 {
		some := paths[:min(len(paths), pathsPerRead)]
		paths = paths[len(some):]
		found, err := w.tail.Read(ctx, some, ops.Want{Stat: true, Children: true})
		if err != nil {
			return nil, err
		}

		for i, f := range found {
			p := some[i]
			differs, children := w.differsFromCache(p, f), w.changedChildren(p, f)
			if differs && w.tail.Pending(p) == (ops.Notice{Path: p}) {
				silent = append(silent, ops.Notice{Path: p})
			}

			if n := w.nodes[p]; n != nil && f.Err == nil && n.polledAversion != f.Stat.Aversion {
				aclVersions[n], children = f.Stat.Aversion, w.appendDescendants(children, p, swept)
			}
			if !differs && len(children) == 0 && len(f.Children) > smallTree {
				w.nodes[p].expected = new(f.Stat)
			}

			for _, child := range children {
				if !polled[child] {
					polled[child], paths = true, append(paths, child)
				}
			}
		}
	}

	// Record the ACL versions last, so that an interrupted poll is repeated.
	for n, version := range aclVersions {
		n.polledAversion = version
	}
	return silent, nil
}

// appendDescendants appends the cached descendants of path, except for the subtrees that were visited before.
func (w *Watcher) appendDescendants(paths []string, path string, visited map[string]bool) []string {
	if !visited[path] {
		visited[path] = true
		for name := range w.nodes[path].cachedChildren {
			child := ops.Join(path, name)
			paths = w.appendDescendants(append(paths, child), child, visited)
		}
	}
	return paths
}

// dropUnchanged returns the paths that must be listed. It leaves out a znode with many children if the delivered
// events explain its Stat. Otherwise every watcher of a large group would download all names with every poll.
func (w *Watcher) dropUnchanged(ctx context.Context, paths []string) (rest []string, err error) {
	var wide []string
	for _, p := range paths {
		if n := w.nodes[p]; n != nil && n.expected != nil && !w.denied[p] {
			wide = append(wide, p)
		} else {
			rest = append(rest, p)
		}
	}

	found, err := w.tail.Read(ctx, wide, ops.Want{Stat: true})
	for i, f := range found {
		n := w.nodes[wide[i]]
		n.expected.Pzxid = f.Stat.Pzxid  // cannot be predicted, because events have no zxid before ZooKeeper 3.9
		if w.conn.IsClickHouseKeeper() { // writes to the children raise it too
			n.expected.Cversion = f.Stat.Cversion
		}
		if f.Stat != *n.expected {
			n.expected, rest = nil, append(rest, wide[i])
		}
	}
	return rest, err
}

// changedChildren returns the paths of the tracked children that are in f or in the cache, but not in both.
func (w *Watcher) changedChildren(path string, f ops.Found) (paths []string) {
	if !w.opts.Recursive || f.Err != nil {
		return nil
	}

	var cached map[string]bool
	if n := w.nodes[path]; n != nil {
		cached = n.cachedChildren
	}

	listed := toSet(f.Children)
	for _, name := range append(setDifference(listed, cached), setDifference(cached, listed)...) {
		if child := ops.Join(path, name); w.selection.tracks(child) {
			paths = append(paths, child)
		}
	}
	return paths
}

// differsFromCache reports whether the znode at path has changed since it was read.
func (w *Watcher) differsFromCache(path string, f ops.Found) bool {
	n := w.nodes[path]
	switch {
	case errors.Is(f.Err, ops.ErrNoNode):
		return n != nil
	case f.Err != nil:
		return !w.denied[path]
	}
	if n == nil || w.denied[path] || !n.isSameZnode(f.Stat) || n.stat.Mzxid != f.Stat.Mzxid {
		return true
	}
	if _, isMiscounted := w.miscounted[path]; isMiscounted && n.stat.NumChildren != f.Stat.NumChildren {
		return true
	}

	// ClickHouse Keeper withholds no events of children, and raises Cversion for every write to one.
	return !w.opts.Recursive && !w.conn.IsClickHouseKeeper() && n.stat.Cversion != f.Stat.Cversion
}
