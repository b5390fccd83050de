package watch

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// readResult is the result of reading one path.
type readResult struct {
	path string
	ops.Found
}

// isMissing reports whether the znode did not exist. Any other error means that it exists, but is unreadable.
func (s *readResult) isMissing() bool { return errors.Is(s.Err, ops.ErrNoNode) }

// pathsPerRead is the number of znodes per call to Tail.Read. It bounds that call's temporary memory use.
const pathsPerRead = 16000

// appendReads reads the znodes at paths, and lists their children if list is set.
func (w *Watcher) appendReads(ctx context.Context, all []readResult, paths []string, list bool) ([]readResult, error) {
	want := ops.Want{Stat: true, Data: w.opts.Values, Children: list}
	first := len(all)
	all = slices.Grow(all, len(paths))
	for some := range slices.Chunk(paths, pathsPerRead) {
		found, err := w.tail.Read(ctx, some, want)
		if err != nil {
			return nil, err
		}

		for i, f := range found {
			if old := w.nodes[some[i]]; old != nil && old.isSameZnode(f.Stat) && old.stat.Mzxid == f.Stat.Mzxid {
				// Share the cached value, so that rereading the subtree after a reconnect does not double the
				// memory use.
				f.Data = old.data
			}
			all = append(all, readResult{some[i], f})
		}
	}

	if w.opts.Recursive {
		return all, nil
	}
	return all, w.reportLists(ctx, all[first:])
}

// reportLists passes the successful reads to Options.OnList.
func (w *Watcher) reportLists(ctx context.Context, reads []readResult) error {
	for _, r := range reads {
		if w.opts.OnList == nil || r.Err != nil {
			continue
		}
		if err := w.opts.OnList(ctx, w.conn, r.Stat, r.Children); err != nil {
			return err
		}
	}
	return nil
}

// readAll reads all watched znodes, level by level. The results begin with those of Options.Paths.
func (w *Watcher) readAll(ctx context.Context) (all []readResult, err error) {
	for paths := w.opts.Paths; len(paths) > 0; {
		level := len(all)
		if all, err = w.appendReads(ctx, all, paths, true); err != nil {
			return nil, err
		}
		if !w.opts.Recursive {
			break
		}

		paths = nil
		for _, s := range all[level:] {
			names := s.Children
			if old := w.nodes[s.path]; old != nil && s.Err != nil && !s.isMissing() {
				// The child list is unreadable, but known children may still exist and be readable.
				names = slices.Sorted(maps.Keys(old.cachedChildren))
			}

			for _, name := range names {
				if child := ops.Join(s.path, name); w.selection.tracks(child) {
					paths = append(paths, child)
				}
			}
		}
	}

	w.readUpTo = w.conn.Seen()
	return all, nil
}

// batchReader reads the znodes of a batch of notices, and any others that the cache needs to keep its invariants.
// The tree can change between any two requests, so each result may call for further reads.
type batchReader struct {
	*Watcher

	notices  map[string]ops.Notice
	reads    []readResult
	latest   map[string]int  // index in reads, by path
	next     map[string]bool // the paths for the next round trip
	belowNew map[string]bool // cached znodes below one that was recreated
}

// readBatch reads the znodes of w.batch, and returns the latest result for each. notices is w.batch, indexed by path.
func (w *Watcher) readBatch(ctx context.Context, notices map[string]ops.Notice) ([]readResult, error) {
	b := batchReader{
		Watcher:  w,
		notices:  notices,
		latest:   make(map[string]int, len(w.batch)),
		next:     make(map[string]bool),
		belowNew: make(map[string]bool),
	}

	paths := make([]string, len(w.batch))
	for i, n := range w.batch {
		paths[i] = n.Path
	}

	// Further reads concern znodes that no event has announced, so their children must be listed in any case.
	for list := w.usesChildLists(); len(paths) > 0; list = true {
		if err := b.readRound(ctx, paths, list); err != nil {
			return nil, err
		}
		paths = slices.Sorted(maps.Keys(b.next))
		clear(b.next)
	}
	w.readUpTo = w.conn.Seen()

	kept := b.reads[:0]
	for i, s := range b.reads {
		if b.latest[s.path] == i {
			kept = append(kept, s)
		}
	}
	return kept, nil
}

// readRound reads paths, and adds the znodes that must be read after them to b.next.
func (b *batchReader) readRound(ctx context.Context, paths []string, list bool) (err error) {
	first := len(b.reads)
	if b.reads, err = b.appendReads(ctx, b.reads, paths, list); err != nil {
		return err
	}
	for i, path := range paths {
		b.latest[path] = first + i
	}

	for _, s := range b.reads[first:] {
		if !b.opts.Recursive || s.isMissing() {
			continue
		}

		b.addUnknownParent(s)
		b.addChildrenOfRecreated(s)
		if list {
			b.addUnknownChildren(s)
		} else if b.mayHaveUnknownChildren(s) {
			b.next[s.path] = true
		}
	}
	return nil
}

// latestRead returns the latest result for path, or nil.
func (b *batchReader) latestRead(path string) *readResult {
	if i, ok := b.latest[path]; ok {
		return &b.reads[i]
	}
	return nil
}

// addUnknownParent keeps the cache a tree. The servers announce a readable child even if they have withheld the
// creation of its parent.
func (b *batchReader) addUnknownParent(s readResult) {
	if b.lacksParent(s.path) && b.latestRead(ops.Parent(s.path)) == nil {
		b.next[ops.Parent(s.path)] = true
	}
}

// addChildrenOfRecreated checks the descendants that leave the cache together with a recreated znode. If its
// recreation is noticed late, some of them already belong to the new znode, and no event will announce them again.
func (b *batchReader) addChildrenOfRecreated(s readResult) {
	old := b.nodes[s.path]
	if old == nil || (!old.isEndedBy(&s) && !b.belowNew[s.path]) {
		return
	}

	for name := range old.cachedChildren {
		child := ops.Join(s.path, name)
		if read := b.latestRead(child); read == nil || !b.nodes[child].isEndedBy(read) {
			b.next[child] = true
			b.belowNew[child] = true
		}
	}
}

// addUnknownChildren adds the listed children that are not known to exist. That includes a cached child that was
// missing a moment ago: reading it has set no one-time watch, and its parent's watch has missed its return.
func (b *batchReader) addUnknownChildren(s readResult) {
	for _, name := range s.Children {
		child := ops.Join(s.path, name)
		exists := b.nodes[child] != nil
		if read := b.latestRead(child); read != nil {
			exists = !read.isMissing()
		}

		if !exists && b.selection.tracks(child) {
			b.next[child] = true
		}
	}
}

// mayHaveUnknownChildren reports whether a persistent watch may not have announced the children of s, because s was
// unreadable or has appeared without an event.
func (b *batchReader) mayHaveUnknownChildren(s readResult) bool {
	old := b.nodes[s.path]
	switch {
	case s.Err != nil:
		return false
	case b.denied[s.path]:
		return true
	case old != nil && old.isSameZnode(s.Stat):
		return false
	}
	return b.notices[s.path].Created == 0 && b.tail.Pending(s.path).Created == 0
}
