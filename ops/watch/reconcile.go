package watch

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// reconciler updates the Watcher's cache from a set of reads, and collects an event for each difference.
type reconciler struct {
	*Watcher

	notices    map[string]ops.Notice  // counts of the watch events that caused the reads, by path
	removed    map[string]*cacheEntry // znodes that this reconciler has removed from the cache
	pending    map[string]bool        // memoized results of hasPendingCreateOrDelete
	synthetic  bool
	onlyDenied bool // emit only Denied events during the initial load; see addInitialEvents
	events     []Event
}

func (w *Watcher) newReconciler() *reconciler {
	return &reconciler{Watcher: w, removed: make(map[string]*cacheEntry), pending: make(map[string]bool)}
}

// compareAll compares reads with the cache. It reports deletions first, children before parents, and then
// creations and changes, oldest first. This gives a valid event order even for a znode that was deleted and
// recreated.
//
// It returns the reads that must be deferred to the next batch, because the creation or deletion of an
// ancestor has to be reported first.
func (r *reconciler) compareAll(reads []readResult) (deferred []readResult) {
	reads = slices.DeleteFunc(reads, func(s readResult) bool {
		wait := r.mustDefer(s)
		if wait {
			deferred = append(deferred, s)
		}
		return wait
	})

	for _, s := range reads {
		if old := r.nodes[s.path]; old != nil && (errors.Is(s.Err, ops.ErrNoNode) || (s.Err == nil && !old.isSameZnode(s.Stat))) {
			r.remove(s.path, s.Stat)
		}
	}

	slices.SortStableFunc(reads, func(a, b readResult) int { return cmp.Compare(r.eventOrder(a), r.eventOrder(b)) })
	for i, s := range reads {
		r.compareOne(s)
		reads[i] = readResult{} // the cache has a copy; avoid holding the subtree in memory twice
	}
	return deferred
}

// mustDefer reports whether s is a new znode with an ancestor whose creation or deletion has not been
// processed yet. Any such notice is already pending, because the ancestor's events arrive before the reply
// that shows the new znode.
func (r *reconciler) mustDefer(s readResult) bool {
	if old := r.nodes[s.path]; s.Err != nil || (old != nil && old.isSameZnode(s.Stat)) {
		return false
	}
	return s.path != "/" && !slices.Contains(r.opts.Paths, s.path) && r.hasPendingCreateOrDelete(ops.Parent(s.path))
}

// hasPendingCreateOrDelete reports whether path or a watched ancestor was created or deleted after the
// current batch of notices was taken. Results are memoized, so that a deep tree takes no longer than a flat
// one.
func (r *reconciler) hasPendingCreateOrDelete(path string) bool {
	is, known := r.pending[path]
	if known {
		return is
	}
	n := r.tail.Pending(path)
	is = n.Created+n.Deleted > 0 || (path != "/" && !slices.Contains(r.opts.Paths, path) && r.hasPendingCreateOrDelete(ops.Parent(path)))
	r.pending[path] = is
	return is
}

// eventCounts returns a znode's event counts from the current batch, plus any events that have arrived since.
func (r *reconciler) eventCounts(path string) ops.Notice {
	n := r.notices[path]
	if r.synthetic {
		return n // the Gap event accounts for missed changes
	}
	more := r.tail.Pending(path)
	return ops.Notice{
		Path:     path,
		Created:  n.Created + more.Created,
		Changed:  n.Changed + more.Changed,
		Deleted:  n.Deleted + more.Deleted,
		Children: n.Children + more.Children,
		Zxid:     max(n.Zxid, more.Zxid),
	}
}

func (r *reconciler) emit(e Event) {
	if r.onlyDenied && e.Kind != Denied {
		if r.opts.Initial && e.Kind == Created {
			r.initialPaths = append(r.initialPaths, e.Path)
		}
		return
	}
	e.Time, e.Synthetic = time.Now(), r.synthetic
	if n, ok := r.notices[e.Path]; ok && n == (ops.Notice{Path: e.Path}) { // an empty notice comes from pollChanges
		e.Synthetic, e.Coalesced = true, e.Kind != Denied
	}
	r.events = append(r.events, e)
}

// compareOne compares one read with the cache. Deleted znodes must already have been removed from the cache.
func (r *reconciler) compareOne(s readResult) {
	old := r.nodes[s.path]
	switch {
	case errors.Is(s.Err, ops.ErrNoNode):
		if n := r.notices[s.path]; n.Created > 0 && r.removed[s.path] == nil { // deleted before it could be read
			r.emit(Event{Kind: Created, Path: s.path, Coalesced: true})
			r.emit(Event{Kind: Deleted, Path: s.path, Coalesced: true, Zxid: max(n.Zxid, 0)})
		}
	case s.Err != nil:
		if old == nil {
			old = &cacheEntry{}
			r.addToCache(s.path, old)
		}
		if !old.denied {
			old.denied = true
			r.emit(Event{Kind: Denied, Path: s.path, Stat: old.stat, Zxid: max(r.notices[s.path].Zxid, 0)})
		}
	case r.isOutdated(s):
	case old == nil:
		r.applyCreate(s, r.eventCounts(s.path).Created > 1)
	default:
		r.applyChange(s, old)
	}
}

// isOutdated reports whether s was read just before its znode was deleted, as shown by a later read of an
// ancestor.
func (r *reconciler) isOutdated(s readResult) bool {
	old := r.removed[s.path]
	return old != nil && old.isSameZnode(s.Stat) && r.nodes[ops.Parent(s.path)] == nil
}

func (r *reconciler) applyCreate(s readResult, recreated bool) {
	n := &cacheEntry{everRead: true, stat: s.Stat, data: bytes.Clone(s.Data), polledAversion: s.Stat.Aversion}
	r.addToCache(s.path, n)
	if r.usesChildLists() {
		n.listedChildren = toSet(s.Children)
	}
	missed := s.Stat.Version != 0 || recreated
	r.emit(Event{Kind: Created, Path: s.path, Zxid: s.Stat.Czxid, Stat: s.Stat, Data: n.data, Coalesced: missed && !r.synthetic})
}

// applyChange emits events for changes to a znode's data and child list.
func (r *reconciler) applyChange(s readResult, old *cacheEntry) {
	was, before := old.stat, old.data
	old.stat, old.denied = s.Stat, false
	if was.Mzxid != s.Stat.Mzxid {
		old.data = bytes.Clone(s.Data)
		r.emit(Event{
			Kind:      Changed,
			Path:      s.path,
			Zxid:      s.Stat.Mzxid,
			Stat:      s.Stat,
			Data:      old.data,
			Before:    before,
			Coalesced: s.Stat.Version != was.Version+1,
		})
	}

	if !r.usesChildLists() {
		return
	}

	listed := toSet(s.Children)
	added, removed := setDifference(listed, old.listedChildren), setDifference(old.listedChildren, listed)
	old.listedChildren = listed
	if was.Cversion == s.Stat.Cversion {
		return
	}

	missed := int(s.Stat.Cversion-was.Cversion) != len(added)+len(removed)
	if r.conn != nil && r.conn.IsClickHouseKeeper() {
		// Keeper also counts writes to a child's value in cversion, so only pzxid can reveal a child that was
		// created and deleted between two reads.
		missed = len(added)+len(removed) == 0
		if missed && was.Pzxid == s.Stat.Pzxid {
			return
		}
	}

	if r.opts.Recursive && (!missed || r.synthetic) {
		return // the children have events of their own
	}
	r.emit(Event{
		Kind:      Children,
		Path:      s.path,
		Zxid:      s.Stat.Pzxid,
		Stat:      s.Stat,
		Data:      old.data,
		Added:     added,
		Removed:   removed,
		Coalesced: missed,
	})
}

// remove deletes a znode and its descendants from the cache, and emits their events. If the znode was
// recreated, recreated is the new Stat.
func (r *reconciler) remove(path string, recreated ops.Stat) {
	old := r.nodes[path]
	if r.opts.Recursive {
		for _, name := range slices.Sorted(maps.Keys(old.cachedChildren)) {
			r.remove(ops.Join(path, name), ops.Stat{})
		}
	}

	delete(r.nodes, path)
	if up := r.nodes[ops.Parent(path)]; up != nil && path != "/" && r.opts.Recursive {
		delete(up.cachedChildren, ops.Base(path))
		up.countChild(-1)
	}
	r.removed[path] = old

	// The znode was never readable, so there is no Stat or value to report.
	if !old.everRead {
		if recreated == (ops.Stat{}) {
			r.emit(Event{Kind: Deleted, Path: path})
		}
		return
	}

	n := r.eventCounts(path)
	creations, changes := 0, int(recreated.Version)
	if recreated.Czxid != 0 {
		creations = 1
	}
	r.emit(Event{
		Kind:      Deleted,
		Path:      path,
		Zxid:      max(n.Zxid, 0),
		Stat:      old.stat,
		Before:    old.data,
		Coalesced: !r.synthetic && (n.Created > creations || n.Changed > changes),
	})
}

func toSet(names []string) map[string]bool {
	all := make(map[string]bool, len(names))
	for _, n := range names {
		all[n] = true
	}
	return all
}

// setDifference returns the sorted names of a that are not in b.
func setDifference(a, b map[string]bool) []string {
	var names []string
	for n := range a {
		if !b[n] {
			names = append(names, n)
		}
	}
	slices.Sort(names)
	return names
}
