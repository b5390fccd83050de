package watch

import (
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// cacheEntry is the last known state of a znode.
type cacheEntry struct {
	everRead       bool // has been read successfully at least once
	stat           ops.Stat
	data           []byte
	cachedChildren map[string]bool // names of the cached children
	listedChildren map[string]bool // child names as last listed by the server; see usesChildLists
	polledAversion int32           // the ACL version when the descendants were last read

	// expected, if set, is the Stat that a poll will find unless a change was hidden; see dropUnchanged.
	expected *ops.Stat
}

// countChild records in e.expected that a child was created (+1) or deleted (-1).
func (e *cacheEntry) countChild(delta int32) {
	if e.expected != nil {
		e.expected.Cversion++
		e.expected.NumChildren += delta
	}
}

// Znode is the last known state of a znode.
type Znode struct {
	Path string
	Stat ops.Stat
	Data []byte // only if Options.Values is set
}

// Get returns a watched znode as of the last return of Next. It returns false for a znode that does not exist
// or may not be read.
func (w *Watcher) Get(path string) (Znode, bool) {
	n := w.nodes[path]
	if n == nil || !n.everRead || w.denied[path] {
		return Znode{}, false
	}

	stat := n.stat
	// The cached count may be stale, because a recursive watch does not reread the parent of a new child.
	if w.opts.Recursive {
		stat.NumChildren = int32(len(n.cachedChildren))
	}
	if w.selection.hidePlaceholders && (n.cachedChildren[recipelayout.Placeholder] || (!w.opts.Recursive && n.listedChildren[recipelayout.Placeholder])) {
		stat.NumChildren--
	}
	return Znode{path, stat, n.data}, true
}

// All yields the watched znodes, sorted by path, as of the last return of Next.
func (w *Watcher) All() iter.Seq[Znode] {
	return func(yield func(Znode) bool) {
		for _, p := range slices.Sorted(maps.Keys(w.nodes)) {
			if z, ok := w.Get(p); ok && !yield(z) {
				return
			}
		}
	}
}

// Denied yields the sorted paths whose last read was denied. Get returns false for them.
func (w *Watcher) Denied() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, p := range slices.Sorted(maps.Keys(w.denied)) {
			if !yield(p) {
				return
			}
		}
	}
}

// IsDenied reports whether the last read of path was denied.
func (w *Watcher) IsDenied(path string) bool { return w.denied[path] }

// addInitialEvents builds the events for Options.Initial. They need nearly as much memory as the cache, so
// they are built lazily, once the replies from the initial load can be freed.
func (w *Watcher) addInitialEvents() {
	if w.initialPaths == nil {
		return
	}
	events := make([]Event, len(w.initialPaths))
	for i, path := range w.initialPaths {
		n := w.nodes[path]
		events[i] = Event{Time: time.Now(), Kind: Created, Path: path, Zxid: n.stat.Czxid, Stat: n.stat, Data: n.data, Synthetic: true}
	}
	w.queued, w.initialPaths = concat(w.queued, w.filterEvents(events)), nil
}

// isSameZnode reports whether s belongs to this znode rather than to a recreated one. It compares Ctime too,
// because servers that have lost their data reuse zxids.
func (e *cacheEntry) isSameZnode(s ops.Stat) bool {
	return e.everRead && e.stat.Czxid == s.Czxid && e.stat.Ctime == s.Ctime
}

// isEndedBy reports whether s proves that this znode was deleted. If it was never readable, a recreation cannot be told
// from a repair of its ACL.
func (e *cacheEntry) isEndedBy(s *readResult) bool {
	return s.isMissing() || (s.Err == nil && e.everRead && !e.isSameZnode(s.Stat))
}

// usesChildLists reports whether new znodes can be discovered only by listing children.
func (w *Watcher) usesChildLists() bool { return !w.opts.Recursive || !w.tail.Stays() }

// isRoot reports whether path is one of the znodes on which the watch is set.
func (w *Watcher) isRoot(path string) bool { return path == "/" || slices.Contains(w.opts.Paths, path) }

// lacksParent reports whether the znode at path cannot be cached until its parent is.
func (w *Watcher) lacksParent(path string) bool {
	return w.opts.Recursive && w.nodes[ops.Parent(path)] == nil && !w.isRoot(path)
}

// cachedParent returns the entry that lists path among its cached children, or nil.
func (w *Watcher) cachedParent(path string) *cacheEntry {
	if path == "/" || !w.opts.Recursive {
		return nil
	}
	return w.nodes[ops.Parent(path)]
}

// ensureCached returns the entry for path. If there is none, it adds one that has never been read.
func (w *Watcher) ensureCached(path string) *cacheEntry {
	if n := w.nodes[path]; n != nil {
		return n
	}

	n := &cacheEntry{}
	w.nodes[path] = n
	if up := w.cachedParent(path); up != nil {
		if up.cachedChildren == nil {
			up.cachedChildren = make(map[string]bool)
		}
		up.cachedChildren[ops.Base(path)] = true
		up.countChild(1)
	}
	return n
}

// removeFromCache removes a znode that has no cached children.
func (w *Watcher) removeFromCache(path string) {
	delete(w.nodes, path)
	delete(w.denied, path)
	delete(w.miscounted, path)
	if up := w.cachedParent(path); up != nil {
		delete(up.cachedChildren, ops.Base(path))
		up.countChild(-1)
	}
}
