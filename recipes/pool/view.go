package pool

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/job"
)

// view is the dispatcher's cached copy of the pool's state. It has no mutex: it belongs to the dispatcher's
// goroutine, and the concurrent reads in refresh each update a separate part. The goroutines that wait for
// watch events only set the atomic stale flags and signal wake.
type view struct {
	pool

	wake    chan struct{}   // signaled when a watch fires
	done    <-chan struct{} // closed when the dispatcher stops
	watches sync.WaitGroup

	workerList source             // whether liveWorkers must be reread
	present    []string           // the children of workers/
	members    map[string]*member // by znode name: the live workers, and dead ones that have not been cleaned up yet

	queue   source // whether the children of waiting/ must be reread into backlog
	backlog *backlog

	everWaiting uint32 // number of children ever created under waiting/, as of the last read
}

// source tracks whether a cached znode or child list has to be reread.
type source struct {
	stale atomic.Bool
	due   time.Time // earliest time of the next read
	stat  ops.Stat  // for a child list, the parent's stat at the last read
}

func (s *source) mustRead() bool { return s.stale.Load() && !time.Now().Before(s.due) }

// member is the dispatcher's record of a worker.
type member struct {
	name        string
	gone        bool // the worker's ephemeral znode no longer exists
	profile     profile
	assigned    map[string]bool   // IDs of the tasks assigned to the worker
	descriptors map[string]*entry // cached descriptors of the tasks that the dispatcher has assigned or read

	backoffCount int // number of tasks assigned since the worker started failing
	backoffUntil time.Time

	profileSource, tasksSource source // whether profile and assigned must be reread
}

func newView(p pool) *view {
	return &view{pool: p, wake: make(chan struct{}, 1), members: make(map[string]*member), backlog: newBacklog()}
}

// start adds every worker that has a given/WORKER znode, including dead workers, whose tasks must be
// reassigned. The list of live workers is read afterwards. A worker creates both of its znodes atomically, so
// this order never mistakes a new worker for a dead one.
func (v *view) start(ctx context.Context) error {
	if err := v.c.Sync(ctx, v.path); err != nil {
		return err
	}
	names, err := v.children(ctx, given)
	for _, name := range names {
		v.addMember(name)
	}
	v.invalidate()
	return err
}

func (v *view) addMember(name string) {
	m := &member{name: name}
	m.profileSource.stale.Store(true)
	m.tasksSource.stale.Store(true)
	v.members[name] = m
}

// invalidate marks all cached state as stale, so that the next refresh rereads it.
func (v *view) invalidate() {
	v.workerList.stale.Store(true)
	v.queue.stale.Store(true)
	v.queue.due = time.Time{}
	for _, m := range v.members {
		m.profileSource.stale.Store(true)
		m.tasksSource.stale.Store(true)
	}
}

// refresh concurrently rereads the cached state that is stale and due for a read, until there is none left.
func (v *view) refresh(ctx context.Context) error {
	for {
		var reads []func(context.Context) error
		if v.workerList.mustRead() {
			reads = append(reads, func(ctx context.Context) (err error) {
				v.present, err = v.list(ctx, &v.workerList, workers)
				return err
			})
		}
		if v.queue.mustRead() {
			reads = append(reads, v.readQueue)
		}
		for _, m := range v.members {
			if m.profileSource.mustRead() && !m.gone {
				reads = append(reads, func(ctx context.Context) error { return v.readProfile(ctx, m) })
			}
			if m.tasksSource.mustRead() {
				reads = append(reads, func(ctx context.Context) error {
					names, err := v.list(ctx, &m.tasksSource, given, m.name)
					m.assigned = set(names)
					maps.DeleteFunc(m.descriptors, func(id string, _ *entry) bool { return !m.assigned[id] })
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
		v.updateMembers()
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

// updateMembers adds new workers and marks those that have exited.
func (v *view) updateMembers() {
	running := set(v.present)
	for name := range running {
		if v.members[name] == nil {
			v.addMember(name)
		}
	}
	for name, m := range v.members {
		m.gone = !running[name]
	}
}

func set(names []string) map[string]bool {
	s := make(map[string]bool, len(names))
	for _, n := range names {
		s[n] = true
	}
	return s
}

// deadWorkers returns the workers that have exited or crashed and that the dispatcher has not cleaned up yet.
func (v *view) deadWorkers() []*member {
	return slices.DeleteFunc(slices.Collect(maps.Values(v.members)), func(m *member) bool { return !m.gone })
}

// watchChildren returns the children of the znode at v.subpath(names...), and sets a watch that marks s as
// stale when they change.
func (v *view) list(ctx context.Context, s *source, names ...string) ([]string, error) {
	s.stale.Store(false)
	list, stat, events, err := v.c.ChildrenW(ctx, v.subpath(names...))
	s.stat = stat
	return list, v.markAtEvent(s, events, err)
}

// findMissedEvents invalidates the whole view if a watched child list has changed since it was read, or
// cannot be checked. A change can go unreported, because a server drops the watch event if the client lacks
// read permission at that moment.
func (v *view) findMissedEvents(ctx context.Context) {
	lists := map[string]*source{v.subpath(waiting): &v.queue, v.subpath(workers): &v.workerList}
	for name, m := range v.members {
		lists[v.subpath(given, name)] = &m.tasksSource
	}
	for path, s := range lists {
		// Compare the child count too, because ClickHouse Keeper does not update pzxid when a child is
		// deleted.
		if stat, _, err := v.c.Exists(ctx, path); err != nil || stat.Pzxid != s.stat.Pzxid || stat.NumChildren != s.stat.NumChildren {
			v.invalidate()
			return
		}
	}
}

// markStaleOnEvent arranges for s to be marked as stale, and the dispatcher to be woken, when the watch
// fires. err is the error from the read that set the watch. ErrNoNode is ignored; any other error marks s as
// stale immediately and is returned.
func (v *view) markAtEvent(s *source, events <-chan ops.Event, err error) error {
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
		s.stale.Store(true)
		select {
		case v.wake <- struct{}{}:
		default:
		}
	})
	return nil
}

func (v *view) readProfile(ctx context.Context, m *member) error {
	m.profileSource.stale.Store(false)
	data, _, events, err := v.c.GetW(ctx, v.subpath(workers, m.name))
	if err == nil {
		m.profile = profile{} // reset first, because false fields are omitted from the JSON
		if json.Unmarshal(data, &m.profile) != nil {
			m.profile = profile{} // treat an invalid profile as a worker with no slots, which gets no tasks
		}
	}
	return v.markAtEvent(&m.profileSource, events, err)
}

// Rereading a long child list is throttled. After a read of more than longListThreshold names, the next read
// is delayed by longListPauseFactor times the duration of the read, so that reading takes at most 10% of the
// time.
const (
	longList      = 500
	longListPause = 9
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
	before := v.everWaiting
	v.everWaiting = createdChildren(v.queue.stat)
	return v.everWaiting-before > visible
}

// forgetReplaced drops the waiting tasks whose znode was deleted or recreated since it was read.
func (v *view) forgetReplaced(ctx context.Context) error {
	ids := slices.Collect(maps.Keys(v.backlog.byID))
	found, err := v.c.ReadAll(ctx, v.subpaths(waiting, ids), ops.Want{Stat: true})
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
func (v *view) readQueue(ctx context.Context) error {
	began := time.Now()
	names, err := v.list(ctx, &v.queue, waiting)
	if err != nil {
		return err
	}
	err = v.updateBacklog(ctx, names)
	v.backlog.reindex()
	if err != nil {
		v.queue.stale.Store(true)
	} else if len(names) > longList {
		v.queue.due = time.Now().Add(longListPause * time.Since(began))
	}
	return err
}

// updateBacklog makes the backlog match names, the current children of waiting/. It reads the descriptors of
// new tasks and removes tasks that are no longer listed. The caller must reindex the backlog afterwards.
func (v *view) updateBacklog(ctx context.Context, names []string) error {
	listed, fresh := set(names), []string(nil)
	if v.hasHiddenChanges(listed) {
		if err := v.forgetReplaced(ctx); err != nil {
			clear(v.backlog.byID)
			return err
		}
	}
	maps.DeleteFunc(v.backlog.byID, func(id string, _ *entry) bool { return !listed[id] })
	for _, id := range names {
		if v.backlog.byID[id] == nil {
			fresh = append(fresh, id)
		}
	}
	list, err := v.read(ctx, newEntries("", fresh))
	if err != nil {
		return err
	}
	for _, e := range list {
		if n := e.desc.Failed + e.desc.Later; n > 0 {
			e.readyAt = time.Now().Add(retryBackoff.After(n))
		}
		v.backlog.byID[e.id] = e
	}
	return nil
}

// retryBackoff is the delay before retrying a failed or postponed task.
var retryBackoff = job.Backoff{First: 200 * time.Millisecond, Longest: time.Minute}

// longestSleep is the time after which an idle dispatcher looks for changes that no event has reported.
const longestSleep = time.Minute

// nextWakeup returns the time until a task's or worker's backoff elapses or a throttled read is due, but at
// most maxIdleWait.
func (v *view) nextWakeup() time.Duration {
	wait := longestSleep
	if v.queue.stale.Load() {
		wait = min(wait, time.Until(v.queue.due))
	}
	if paused := &v.backlog.paused; paused.Len() > 0 {
		wait = min(wait, time.Until(paused.first().readyAt))
	}
	for _, m := range v.members {
		if left := time.Until(m.backoffUntil); left > 0 {
			wait = min(wait, left)
		}
	}
	return max(wait, 0)
}
