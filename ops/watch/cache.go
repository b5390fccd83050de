package watch

import (
	"context"
	"errors"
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
	denied         bool            // the last read was denied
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
	if n == nil || n.denied {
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
		for _, p := range slices.Sorted(maps.Keys(w.nodes)) {
			if w.nodes[p].denied && !yield(p) {
				return
			}
		}
	}
}

// IsDenied reports whether the last read of path was denied.
func (w *Watcher) IsDenied(path string) bool {
	n := w.nodes[path]
	return n != nil && n.denied
}

// readResult is the result of reading one path.
type readResult struct {
	path string
	ops.Found
}

// pathsPerRead is the number of znodes per call to Tail.Read. It bounds that call's temporary memory use.
const pathsPerRead = 16000

// read reads the znodes at paths. For a recursive watch, it also reads all descendants if wholeSubtree is
// set. Otherwise it descends only into new znodes that it finds in child lists.
func (w *Watcher) read(ctx context.Context, paths []string, wholeSubtree bool) ([]readResult, error) {
	want := ops.Want{Stat: true, Data: w.opts.Values, Children: wholeSubtree || !w.opts.Recursive}
	var all []readResult
	for len(paths) > 0 {
		level := len(all)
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

		if !w.opts.Recursive {
			if err := w.reportLists(ctx, all); err != nil {
				return nil, err
			}
			break
		}

		var below []string
		for _, f := range all[level:] {
			old := w.nodes[f.path]
			readAllChildren := wholeSubtree || old == nil || !old.isSameZnode(f.Stat)
			names := f.Children
			if wholeSubtree && old != nil && f.Err != nil && !errors.Is(f.Err, ops.ErrNoNode) {
				// The child list is unreadable, but known children may still exist and be readable.
				names = slices.Collect(maps.Keys(old.cachedChildren))
			}

			for _, name := range names {
				if p := ops.Join(f.path, name); (readAllChildren || w.nodes[p] == nil) && w.selection.tracks(p) {
					below = append(below, p)
				}
			}
		}
		paths = below
	}

	w.readUpTo = w.conn.Seen()
	return all, nil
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

// processBatch reads the znodes for which w.batch has watch notifications, updates the cache, and returns an
// event for each difference.
func (w *Watcher) processBatch(ctx context.Context) ([]Event, error) {
	byPath := make(map[string]ops.Notice, len(w.batch))
	paths := make([]string, len(w.batch))
	for i, n := range w.batch {
		paths[i], byPath[n.Path] = n.Path, n
	}

	reads, err := w.read(ctx, paths, false)
	if err != nil {
		return nil, err
	}

	d := w.newReconciler()
	d.notices = byPath
	w.deferred = nil
	for _, s := range d.compareAll(reads) {
		n := byPath[s.path]
		n.Path = s.path
		w.deferred = append(w.deferred, n)
	}
	return d.events, nil
}

// reconcileFullRead updates the cache after a full reread. It returns the differences, preceded by a Gap event if
// changes may have been missed.
func (w *Watcher) reconcileFullRead(reads []readResult, seen ops.Mark) []Event {
	d := w.newReconciler()
	d.synthetic, d.onlyDenied = true, !w.loaded
	if w.loaded && seen.Zxid > w.reportedUpTo.Zxid {
		d.events = append(d.events, Event{Time: time.Now(), Kind: Gap, Zxid: seen.Zxid, After: w.reportedUpTo})
	}

	there := make(map[string]bool, len(w.nodes))
	for _, s := range reads {
		if w.nodes[s.path] != nil && !errors.Is(s.Err, ops.ErrNoNode) {
			there[s.path] = true
		}
	}

	for _, p := range slices.Sorted(maps.Keys(w.nodes)) {
		if w.nodes[p] != nil && !there[p] {
			d.remove(p, ops.Stat{})
		}
	}

	d.compareAll(reads)
	w.loaded, w.reportedUpTo = true, seen
	return d.events
}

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

// eventOrder returns the zxid by which to sort the event for a new or changed znode. New parents sort before
// their children.
func (w *Watcher) eventOrder(s readResult) int64 {
	if old := w.nodes[s.path]; old != nil && old.stat.Czxid == s.Stat.Czxid {
		return s.Stat.Mzxid
	}
	return s.Stat.Czxid
}

// isSameZnode reports whether s belongs to this znode rather than to a recreated one. It compares Ctime too,
// because servers that have lost their data reuse zxids.
func (e *cacheEntry) isSameZnode(s ops.Stat) bool {
	return e.everRead && e.stat.Czxid == s.Czxid && e.stat.Ctime == s.Ctime
}

// usesChildLists reports whether new znodes can be discovered only by listing children.
func (w *Watcher) usesChildLists() bool { return !w.opts.Recursive || !w.tail.Stays() }

// addToCache adds a znode to the cache.
func (w *Watcher) addToCache(path string, n *cacheEntry) {
	w.nodes[path] = n
	if up := w.nodes[ops.Parent(path)]; up != nil && path != "/" && w.opts.Recursive {
		if up.cachedChildren == nil {
			up.cachedChildren = make(map[string]bool)
		}
		up.cachedChildren[ops.Base(path)] = true
		up.countChild(1)
	}
}
