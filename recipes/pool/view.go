package pool

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// view is the dispatcher's cached copy of the pool's state. It has no mutex: it belongs to the dispatcher's
// goroutine, and the concurrent reads in refresh each update a separate part. The goroutines that wait for
// watch events only set the atomic stale flags and signal wake.
type view struct {
	pool

	wake    chan struct{}   // signaled when a watch fires
	done    <-chan struct{} // closed when the dispatcher stops
	watches sync.WaitGroup

	assigneesCache   cacheState // whether the children of given/ must be reread
	liveWorkersCache cacheState // whether liveWorkers must be reread
	liveWorkers      []string   // the children of workers/

	// workers holds the live workers, and the dead ones that have not been cleaned up yet, by znode name.
	workers map[string]*workerState

	waitingCache cacheState // whether the children of waiting/ must be reread into backlog
	backlog      *backlog
	hasUnsaved   bool // a task in backlog may have taskEntry.hasUnsaved set

	waitingCreateCount uint32 // number of children ever created under waiting/, as of the last read
}

// cacheState tracks whether a cached znode or child list has to be reread.
type cacheState struct {
	stale      atomic.Bool
	eventDelay time.Duration // how long after a watch event the cache becomes stale
	nextReadAt time.Time     // earliest time of the next read
	stat       ops.Stat      // for a child list, the parent's stat at the last read
}

func (s *cacheState) mustRead() bool { return s.stale.Load() && !time.Now().Before(s.nextReadAt) }

// workerState is the dispatcher's record of a worker.
type workerState struct {
	name        string
	exited      bool // the worker's ephemeral znode no longer exists
	profile     workerProfile
	assigned    map[string]bool       // IDs of the tasks assigned to the worker
	descriptors map[string]*taskEntry // cached descriptors of the tasks that the dispatcher has assigned or read

	backoffCount int // number of consecutive assignments made while the worker was failing
	backoffUntil time.Time

	profileCache, assignedCache cacheState // whether profile and assigned must be reread
}

func newView(p pool) *view {
	return &view{
		pool:           p,
		wake:           make(chan struct{}, 1),
		workers:        make(map[string]*workerState),
		backlog:        newBacklog(),
		assigneesCache: cacheState{eventDelay: assigneesDelay},
	}
}

// loadWorkers starts a dispatcher's term with an up-to-date list of workers.
func (v *view) loadWorkers(ctx context.Context) error {
	if err := v.conn.Sync(ctx, v.path); err != nil {
		return err
	}
	v.invalidate()
	return v.readAssignees(ctx)
}

// assigneesDelay postpones rereading given/. Workers that join or leave are noticed through workers/, so only
// restored znodes wait this long. The delay lets a restore finish before the dispatcher moves its tasks.
const assigneesDelay = 2 * time.Second

// readAssignees adds every worker that has a given/WORKER znode. That includes dead workers, whose tasks must be
// reassigned, and which an undo or import can bring back at any time. The list of live workers is read
// afterwards. A worker creates both of its znodes atomically, so this order never mistakes a new worker for a
// dead one.
func (v *view) readAssignees(ctx context.Context) error {
	names, err := v.watchChildren(ctx, &v.assigneesCache, assignedDir)
	for _, name := range names {
		if v.workers[name] == nil {
			v.addWorker(name)
			v.liveWorkersCache.stale.Store(true)
		}
	}
	return err
}

func (v *view) addWorker(name string) {
	m := &workerState{name: name}
	m.profileCache.stale.Store(true)
	m.assignedCache.stale.Store(true)
	v.workers[name] = m
}

// invalidate marks all cached state as stale, so that the next refresh rereads it.
func (v *view) invalidate() {
	v.liveWorkersCache.stale.Store(true)
	v.waitingCache.stale.Store(true)
	v.waitingCache.nextReadAt = time.Time{}
	for _, m := range v.workers {
		m.profileCache.stale.Store(true)
		m.assignedCache.stale.Store(true)
	}
}

// refresh concurrently rereads the cached state that is stale and due for a read, until there is none left.
func (v *view) refresh(ctx context.Context) error {
	for {
		if v.assigneesCache.mustRead() {
			if err := v.readAssignees(ctx); err != nil {
				return err
			}
		}

		var reads []func(context.Context) error
		if v.liveWorkersCache.mustRead() {
			reads = append(reads, func(ctx context.Context) (err error) {
				v.liveWorkers, err = v.watchChildren(ctx, &v.liveWorkersCache, workersDir)
				return err
			})
		}
		if v.waitingCache.mustRead() {
			reads = append(reads, v.readWaitingTasks)
		}
		for _, m := range v.workers {
			if m.profileCache.mustRead() && !m.exited {
				reads = append(reads, func(ctx context.Context) error { return v.readProfile(ctx, m) })
			}
			if m.assignedCache.mustRead() {
				reads = append(reads, func(ctx context.Context) error {
					names, err := v.watchChildren(ctx, &m.assignedCache, assignedDir, m.name)
					m.assigned = toSet(names)
					maps.DeleteFunc(m.descriptors, func(id string, _ *taskEntry) bool { return !m.assigned[id] })
					return err
				})
			}
		}

		if len(reads) == 0 {
			return nil
		}
		if err := runConcurrently(ctx, reads); err != nil {
			return err
		}
		v.updateWorkers()
	}
}

// runConcurrently runs all calls concurrently and waits for them. If several fail, it returns the error of
// the call with the lowest index.
func runConcurrently(ctx context.Context, calls []func(context.Context) error) error {
	errs := make([]error, len(calls))
	var all sync.WaitGroup
	for i, call := range calls {
		all.Go(func() { errs[i] = call(ctx) })
	}
	all.Wait()
	return cmp.Or(errs...)
}

// updateWorkers adds new workers and marks those that have exited.
func (v *view) updateWorkers() {
	running := toSet(v.liveWorkers)
	for name := range running {
		if v.workers[name] == nil {
			v.addWorker(name)
		}
	}
	for name, m := range v.workers {
		m.exited = !running[name]
	}
}

func toSet(names []string) map[string]bool {
	s := make(map[string]bool, len(names))
	for _, n := range names {
		s[n] = true
	}
	return s
}

// deadWorkers returns the workers that have exited or crashed and that the dispatcher has not cleaned up yet.
func (v *view) deadWorkers() []*workerState {
	return slices.DeleteFunc(slices.Collect(maps.Values(v.workers)), func(m *workerState) bool { return !m.exited })
}

// watchChildren returns the children of the znode at v.subpath(names...), and sets a watch that marks s as
// stale when they change.
func (v *view) watchChildren(ctx context.Context, s *cacheState, names ...string) ([]string, error) {
	s.stale.Store(false)
	list, stat, events, err := v.conn.ChildrenW(ctx, v.subpath(names...))
	s.stat = stat

	// A missing znode gets no watch, so the dispatcher must recreate this child of the pool.
	if errors.Is(err, ops.ErrNoNode) && len(names) == 1 {
		s.stale.Store(true)
		return nil, err
	}
	return recipelayout.WithoutPlaceholders(list), v.markStaleOnEvent(s, events, err)
}

// findMissedEvents invalidates the whole view if a watched child list has changed since it was read, or
// cannot be checked. A change can go unreported, because a server drops the watch event if the client lacks
// read permission at that moment.
func (v *view) findMissedEvents(ctx context.Context) {
	lists := map[string]*cacheState{v.subpath(waitingDir): &v.waitingCache, v.subpath(workersDir): &v.liveWorkersCache}
	for name, m := range v.workers {
		lists[v.subpath(assignedDir, name)] = &m.assignedCache
	}

	for path, s := range lists {
		// Compare the child count too, because ClickHouse Keeper does not update pzxid when a child is
		// deleted.
		if stat, _, err := v.conn.Exists(ctx, path); err != nil || stat.Pzxid != s.stat.Pzxid || stat.NumChildren != s.stat.NumChildren {
			v.invalidate()
			return
		}
	}
}

// markStaleOnEvent arranges for s to be marked as stale, and the dispatcher to be woken, when the watch
// fires. err is the error from the read that set the watch. ErrNoNode is ignored; any other error marks s as
// stale immediately and is returned.
func (v *view) markStaleOnEvent(s *cacheState, events <-chan ops.Event, err error) error {
	if errors.Is(err, ops.ErrNoNode) {
		return nil
	}
	if err != nil {
		s.stale.Store(true)
		return err
	}

	v.watches.Go(func() { // exits when the dispatcher stops, at the latest
		select {
		case <-events:
		case <-v.done:
			return
		}
		if s.eventDelay > 0 {
			select {
			case <-time.After(s.eventDelay):
			case <-v.done:
				return
			}
		}

		s.stale.Store(true)
		v.wakeUp()
	})
	return nil
}

// wakeUp makes the dispatcher run another round.
func (v *view) wakeUp() {
	await.Notify(v.wake)
}

func (v *view) readProfile(ctx context.Context, m *workerState) error {
	m.profileCache.stale.Store(false)
	data, _, events, err := v.conn.GetW(ctx, v.subpath(workersDir, m.name))
	if err == nil {
		m.profile, _ = parseProfile(data) // an invalid profile has no slots, so the worker gets no tasks
	}
	if m.profile.Drain {
		m.profile.Slots = 0 // lets rebalance move a task that was assigned just as the drain began
	}
	return v.markStaleOnEvent(&m.profileCache, events, err)
}

// Rereading a long child list is throttled. After a read of more than longListThreshold names, the next read
// is delayed by longListPauseFactor times the duration of the read, so that reading takes at most 10% of the
// time.
const (
	longListThreshold   = 500
	longListPauseFactor = 9
)

// hasHiddenChanges reports whether more znodes were created under waiting/ since the last call than there are
// new IDs in listed. If so, a task may have been deleted and recreated under a known ID, so that its cached
// descriptor is stale.
func (v *view) hasHiddenChanges(listed map[string]bool) bool {
	visible := uint32(0)
	for id := range listed {
		if v.backlog.byID[id] == nil {
			visible++
		}
	}
	before := v.waitingCreateCount
	v.waitingCreateCount = childrenEverCreated(v.waitingCache.stat)
	return v.waitingCreateCount-before > visible
}

// forgetReplaced drops the waiting tasks whose znode was deleted or recreated since it was read.
func (v *view) forgetReplaced(ctx context.Context) error {
	ids := slices.Collect(maps.Keys(v.backlog.byID))
	found, err := v.conn.ReadAll(ctx, v.subpaths(waitingDir, ids), ops.Want{Stat: true})
	if err != nil {
		return err
	}
	for i, f := range found {
		if f.Stat.Czxid != v.backlog.byID[ids[i]].stat.Czxid {
			delete(v.backlog.byID, ids[i])
		}
	}
	return nil
}

// readWaitingTasks rereads the children of waiting/ and updates the backlog.
func (v *view) readWaitingTasks(ctx context.Context) error {
	began := time.Now()
	names, err := v.watchChildren(ctx, &v.waitingCache, waitingDir)
	if err != nil {
		return err
	}

	err = v.updateBacklog(ctx, names)
	v.backlog.reindex()
	if err != nil {
		v.waitingCache.stale.Store(true)
	} else if len(names) > longListThreshold {
		v.waitingCache.nextReadAt = time.Now().Add(longListPauseFactor * time.Since(began))
	}
	return err
}

// updateBacklog makes the backlog match names, the current children of waiting/. It reads the descriptors of
// new tasks and removes tasks that are no longer listed. The caller must reindex the backlog afterwards.
func (v *view) updateBacklog(ctx context.Context, names []string) error {
	listed, fresh := toSet(names), []string(nil)
	if v.hasHiddenChanges(listed) {
		if err := v.forgetReplaced(ctx); err != nil {
			clear(v.backlog.byID)
			return err
		}
	}

	maps.DeleteFunc(v.backlog.byID, func(id string, _ *taskEntry) bool { return !listed[id] })
	for _, id := range names {
		if v.backlog.byID[id] == nil {
			fresh = append(fresh, id)
		}
	}

	list, err := v.readDescriptors(ctx, newEntries("", fresh))
	if err != nil {
		return err
	}
	for _, e := range list {
		if pause := e.desc.retryDelay(); pause > 0 {
			e.readyAt = time.Now().Add(pause)
		}
		v.backlog.byID[e.id] = e
	}
	return nil
}

// maxIdleWait is the time after which an idle dispatcher looks for changes that no event has reported.
const maxIdleWait = time.Minute

// nextWakeup returns the time until a task's or worker's backoff elapses or a throttled read is due, but at
// most maxIdleWait.
func (v *view) nextWakeup() time.Duration {
	wait := maxIdleWait
	if v.waitingCache.stale.Load() {
		wait = min(wait, time.Until(v.waitingCache.nextReadAt))
	}
	if paused := &v.backlog.inBackoff; paused.Len() > 0 {
		wait = min(wait, time.Until(paused.first().readyAt))
	}
	for _, m := range v.workers {
		if left := time.Until(m.backoffUntil); left > 0 {
			wait = min(wait, left)
		}
	}
	return max(wait, 0)
}
