package watch

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// reconciler updates the Watcher's cache from a set of reads, and collects an event for each difference.
type reconciler struct {
	*Watcher

	notices    map[string]ops.Notice   // counts of the watch events that caused the reads, by path
	pending    map[string]bool         // memoized results of hasPendingCreateOrDelete
	parked     map[string][]readResult // new znodes that wait for their parent to be cached, by parent
	shortLived map[string][]string     // see collectShortLived
	synthetic  bool
	onlyDenied bool // emit only Denied events during the initial load; see addInitialEvents

	events  []Event
	skipped []string // znodes that may have existed during the batch, but did not enter the cache
}

func (w *Watcher) newReconciler() *reconciler {
	return &reconciler{
		Watcher:    w,
		pending:    make(map[string]bool),
		parked:     make(map[string][]readResult),
		shortLived: make(map[string][]string),
	}
}

// processBatch reads the znodes for which w.batch has watch notifications, updates the cache, and returns an
// event for each difference.
func (w *Watcher) processBatch(ctx context.Context) ([]Event, error) {
	notices := make(map[string]ops.Notice, len(w.batch))
	for _, n := range w.batch {
		notices[n.Path] = n
	}

	reads, err := w.readBatch(ctx, notices)
	if err != nil {
		return nil, err
	}

	r := w.newReconciler()
	r.notices = notices
	r.compareAll(reads)

	if w.onSkip != nil {
		for _, path := range r.skipped {
			w.onSkip(path)
		}
	}
	return r.events, nil
}

// reconcileFullRead updates the cache after a full reread. It returns the differences, preceded by a Gap event if
// changes may have been missed.
func (w *Watcher) reconcileFullRead(reads []readResult, seen ops.Mark) []Event {
	r := w.newReconciler()
	r.synthetic, r.onlyDenied = true, !w.loaded
	if w.loaded && seen.Zxid > w.reportedUpTo.Zxid {
		r.events = append(r.events, Event{Time: time.Now(), Kind: Gap, Zxid: seen.Zxid, After: w.reportedUpTo})
	}

	there := make(map[string]bool, len(w.nodes))
	for _, s := range reads {
		if w.nodes[s.path] != nil && !s.isMissing() {
			there[s.path] = true
		}
	}

	for _, p := range slices.Sorted(maps.Keys(w.nodes)) {
		if w.nodes[p] != nil && !there[p] {
			r.remove(p, ops.Stat{})
		}
	}

	r.compareAll(reads)
	w.loaded, w.reportedUpTo = true, seen
	return r.events
}

// compareAll compares reads, at most one for each path, with the cache. It reports deletions first, children before
// parents, and then creations and changes, oldest first. This gives a valid event order even for a znode that was
// deleted and recreated.
func (r *reconciler) compareAll(reads []readResult) {
	reads = r.deferEarlyReads(reads)
	r.collectShortLived(reads)

	for _, s := range reads {
		if old := r.nodes[s.path]; old != nil && old.isEndedBy(&s) {
			r.remove(s.path, s.Stat)
		}
	}

	for _, parent := range r.shortLivedParents() {
		if r.nodes[parent] != nil {
			r.emitShortLived(parent)
		}
	}

	slices.SortStableFunc(reads, func(a, b readResult) int { return cmp.Compare(r.eventOrder(a), r.eventOrder(b)) })
	for i, s := range reads {
		r.compareOne(s)
		reads[i] = readResult{} // the cache has a copy; avoid holding the subtree in memory twice
	}

	for _, parent := range r.shortLivedParents() {
		r.emitShortLived(parent)
	}

	// An ancestor of these znodes was missing. They were deleted after their read, or else they were created after
	// the ancestor's read, and the next batch announces them.
	for _, children := range r.parked {
		for _, s := range children {
			r.skipped = append(r.skipped, s.path)
		}
	}
}

// eventOrder returns the zxid by which to sort the event for a new or changed znode.
func (w *Watcher) eventOrder(s readResult) int64 {
	if old := w.nodes[s.path]; old != nil && old.stat.Czxid == s.Stat.Czxid {
		return s.Stat.Mzxid
	}
	return s.Stat.Czxid
}

// deferEarlyReads postpones the reads that mustDefer selects to the next batch, and returns the others.
func (r *reconciler) deferEarlyReads(reads []readResult) []readResult {
	r.deferred = nil
	return slices.DeleteFunc(reads, func(s readResult) bool {
		if !r.mustDefer(s) {
			return false
		}

		n := r.notices[s.path]
		n.Path = s.path
		r.deferred = append(r.deferred, n)
		r.skipped = append(r.skipped, s.path)
		return true
	})
}

// mustDefer reports whether s is a new znode with an ancestor whose creation or deletion has not been
// processed yet. Any such notice is already pending, because the ancestor's events arrive before the reply
// that shows the new znode.
//
// A missing znode is never deferred. Below a parent that keeps being recreated, every batch would otherwise reread
// all earlier children.
func (r *reconciler) mustDefer(s readResult) bool {
	old := r.nodes[s.path]
	isKnown := old != nil && (s.Err != nil || old.isSameZnode(s.Stat))
	if isKnown || s.isMissing() {
		return false
	}
	return !r.isRoot(s.path) && r.hasPendingCreateOrDelete(ops.Parent(s.path))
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
	is = n.Created+n.Deleted > 0 || (!r.isRoot(path) && r.hasPendingCreateOrDelete(ops.Parent(path)))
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
//
// A new znode waits for its parent, because zxids alone do not order them: the znodes of one transaction share a
// zxid, and an unreadable znode has none.
func (r *reconciler) compareOne(s readResult) {
	old := r.nodes[s.path]
	switch {
	case s.isMissing():
		return
	case old == nil && r.lacksParent(s.path):
		parent := ops.Parent(s.path)
		r.parked[parent] = append(r.parked[parent], s)
		return
	case s.Err != nil:
		r.applyDenial(s)
	case old == nil || !old.everRead:
		r.applyCreate(s)
	default:
		r.applyChange(s, old)
	}

	children := r.parked[s.path]
	delete(r.parked, s.path)
	for _, child := range children {
		r.compareOne(child)
	}
}

// applyDenial records that a znode is unreadable. It keeps the last known state and the children.
func (r *reconciler) applyDenial(s readResult) {
	if r.denied[s.path] {
		return
	}

	n := r.ensureCached(s.path)
	r.denied[s.path] = true
	r.polls.recordChange() // only a poll can notice the repair
	r.emit(Event{Kind: Denied, Path: s.path, Stat: n.stat, Zxid: max(r.notices[s.path].Zxid, 0)})
}

// applyCreate records the first successful read of a znode.
func (r *reconciler) applyCreate(s readResult) {
	n := r.ensureCached(s.path)
	n.everRead = true
	n.stat, n.data = s.Stat, bytes.Clone(s.Data)
	n.polledAversion = s.Stat.Aversion
	if r.usesChildLists() {
		n.listedChildren = toSet(s.Children)
	}
	delete(r.denied, s.path)

	missed := s.Stat.Version != 0 || r.eventCounts(s.path).Created > 1
	r.emit(Event{Kind: Created, Path: s.path, Zxid: s.Stat.Czxid, Stat: s.Stat, Data: n.data, Coalesced: missed && !r.synthetic})
}

// applyChange emits events for changes to a znode's data and child list, and for the end of a denial.
func (r *reconciler) applyChange(s readResult, old *cacheEntry) {
	was, before := old.stat, old.data
	old.stat = s.Stat
	wasDenied := r.denied[s.path]
	delete(r.denied, s.path)

	isWritten := was.Mzxid != s.Stat.Mzxid
	if isWritten || wasDenied {
		old.data = bytes.Clone(s.Data)
		r.emit(Event{
			Kind:      Changed,
			Path:      s.path,
			Zxid:      s.Stat.Mzxid,
			Stat:      s.Stat,
			Data:      old.data,
			Before:    before,
			Coalesced: isWritten && s.Stat.Version != was.Version+1,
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
	for _, name := range slices.Sorted(maps.Keys(old.cachedChildren)) {
		r.remove(ops.Join(path, name), ops.Stat{})
	}
	r.emitShortLived(path)
	r.removeFromCache(path)

	// The znode was never readable, so there is no Stat or value to report.
	if !old.everRead {
		r.emit(Event{Kind: Deleted, Path: path})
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
