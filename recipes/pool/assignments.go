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
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/lockout"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// assignment is a task that the dispatcher has given to this worker.
type assignment struct {
	Job

	entry  *taskEntry
	cancel context.CancelFunc // set once the task runs

	payloadCzxid int64 // czxid of the payload znode

	// verifiedVersion is the version of given/WORKER when the task was last confirmed to belong to this worker; see
	// identity.go.
	verifiedVersion atomic.Int32
}

// assignmentSet tracks a worker's assigned tasks, both pending and running. It is safe for concurrent use.
type assignmentSet struct {
	mu      sync.Mutex
	changed *sync.Cond
	pending []*assignment          // tasks that have not started, in scheduling order
	byID    map[string]*assignment // keyed by ID; includes running tasks
	closed  bool                   // the worker starts no more tasks
	paused  bool                   // the health check forbids new tasks

	addedWhilePaused, addedAfterClose chan struct{}
}

func (s *assignmentSet) init() {
	s.changed = sync.NewCond(&s.mu)
	s.byID = make(map[string]*assignment)
	s.addedWhilePaused = make(chan struct{}, 1)
	s.addedAfterClose = make(chan struct{}, 1)
}

// close makes all current and future calls to next return nil. It reports whether this is the first call.
func (s *assignmentSet) close() (first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first, s.closed = !s.closed, true
	s.changed.Broadcast()
	return first
}

// next removes and returns the next pending task. If there is none and wait is set, it blocks until a task is
// added or close is called. It returns nil if it has no task or close has been called. A paused set behaves as if it
// had no task.
func (s *assignmentSet) next(wait bool) *assignment {
	s.mu.Lock()
	defer s.mu.Unlock()
	for wait && !s.closed && (s.paused || len(s.pending) == 0) {
		s.changed.Wait()
	}
	if s.closed || s.paused || len(s.pending) == 0 {
		return nil
	}
	j := s.pending[0]
	s.pending = s.pending[1:]
	return j
}

// add adds a task that the worker may start.
func (s *assignmentSet) add(j *assignment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byID[j.Task] = j
	at, _ := slices.BinarySearchFunc(s.pending, j, func(a, b *assignment) int { return compareSchedulingOrder(a.entry, b.entry) })
	s.pending = slices.Insert(s.pending, at, j)
	s.changed.Signal()

	if s.paused {
		await.Notify(s.addedWhilePaused)
	}
	if s.closed {
		await.Notify(s.addedAfterClose)
	}
}

// setCancel registers the cancel function of a task that is starting. If the task has already been taken from
// the worker, setCancel calls the function immediately.
func (s *assignmentSet) setCancel(j *assignment, cancel context.CancelFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	j.cancel = cancel
	if s.byID[j.Task] != j {
		cancel()
	}
}

// remove forgets a task that has finished or was reassigned. It reports whether the task was still in the set.
func (s *assignmentSet) remove(j *assignment) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byID[j.Task] != j {
		return false
	}
	delete(s.byID, j.Task)
	return true
}

// removeAndCancel forgets a task that the worker no longer owns, and cancels it if it is running.
func (s *assignmentSet) removeAndCancel(j *assignment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byID[j.Task] == j {
		delete(s.byID, j.Task)
	}
	s.pending = slices.DeleteFunc(s.pending, func(other *assignment) bool { return other == j })
	if j.cancel != nil {
		j.cancel()
	}
}

func (s *assignmentSet) list() []*assignment {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.byID))
}

// reconcile compares the set with names, the task IDs that are currently assigned to the worker, and returns
// the IDs that are not in the set yet. Tasks that are no longer listed were canceled or reassigned, so
// reconcile removes them and stops them if they are running.
func (s *assignmentSet) reconcile(names []string) (fresh []string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	listed := toSet(names)
	for _, id := range names {
		if s.byID[id] == nil {
			fresh = append(fresh, id)
		}
	}

	for id, j := range s.byID {
		if listed[id] {
			continue
		}
		delete(s.byID, id)
		if j.cancel != nil {
			j.cancel()
		}
	}

	s.pending = slices.DeleteFunc(s.pending, func(j *assignment) bool { return s.byID[j.Task] != j })
	return fresh
}

// watchAssignments keeps w.assignments in sync with the children of given/WORKER until ctx is done. It calls
// stop if that znode is deleted.
func (w *worker) watchAssignments(ctx context.Context, stop context.CancelCauseFunc) {
	var pause await.Backoff
	var stall session.Stall
	reported := ""
	for ctx.Err() == nil {
		names, dir, events, err := w.conn.ChildrenW(lockout.WatchContext(ctx), w.subpath(assignedDir, w.name))
		names = recipelayout.WithoutPlaceholders(names)
		if errors.Is(err, ops.ErrNoNode) {
			stop(errWorkerRemoved)
			return
		}

		if err == nil {
			err = w.verifyAll(ctx, dir.Version)
		}
		if err == nil {
			err = w.loadAssignments(ctx, w.assignments.reconcile(names), dir.Version)
		}

		if err != nil {
			if errors.Is(err, ops.ErrNoAuth) && err.Error() != reported {
				reported = err.Error()
				w.notify("cannot take tasks: %v", err)
			}
			if errors.Is(err, ops.ErrNoAuth) && stall.Fail(w.conn) {
				w.stepAsideIfLockedOut(ctx, err)
				await.Sleep(ctx, time.Second)
			}
			await.Sleep(ctx, pause.Next())
			continue
		}

		stall.Reset()
		select {
		case ev := <-events:
			if errors.Is(ev.Err, ops.ErrNoAuth) {
				stall.Backdate(w.conn)
			}
		case <-ctx.Done():
		}
	}
}

// loadAssignments reads the descriptors and payloads of newly listed tasks and adds them to w.assignments.
// version is the version of given/WORKER before the read.
//
// A task is skipped if its descriptor has moved since the listing. It is also skipped if it is marked as
// started, which means that this worker has just run it and has not stored the result yet. If such a task is
// assigned to this worker again, the watch on given/WORKER reports that.
func (w *worker) loadAssignments(ctx context.Context, fresh []string, version int32) error {
	if len(fresh) == 0 {
		return nil
	}

	nodes := w.subpaths(tasksDir, fresh)
	var payloads []ops.Found
	var readErr error
	var payloadRead sync.WaitGroup
	payloadRead.Go(func() { payloads, readErr = w.conn.ReadAll(ctx, nodes, ops.Want{Data: true}) })
	list, err := w.readDescriptors(ctx, newEntries(w.name, fresh))
	payloadRead.Wait()
	if err = errors.Join(err, readErr); err != nil {
		return err
	}

	// Add the most urgent task first, because an idle slot starts it immediately.
	slices.SortFunc(list, compareSchedulingOrder)
	for _, e := range list {
		payload := payloads[slices.Index(fresh, e.id)]
		if e.started() {
			continue
		}
		if payload.Err != nil {
			readErr = cmp.Or(readErr, w.handleUnreadablePayload(ctx, e, payload.Err))
			continue
		}

		j := &assignment{
			entry:        e,
			payloadCzxid: payload.Stat.Czxid,
			Task:         e.id,
			Payload:      payload.Data,
			Line:         e.desc.Line,
			Try:          e.desc.Failed + e.desc.Later + 1,
			Node:         w.descriptorPath(e),
			Fence:        e.stat.Czxid,
		}
		j.verifiedVersion.Store(version)
		w.assignments.add(j)
	}

	return readErr
}

// handleUnreadablePayload marks a task as dead if its payload was deleted. Any other read error is returned.
func (w *worker) handleUnreadablePayload(ctx context.Context, e *taskEntry, readErr error) error {
	if !errors.Is(readErr, ops.ErrNoNode) {
		return &ops.Error{Op: "get", Path: w.subpath(tasksDir, e.id), Err: readErr}
	}

	e.desc.Why = reasonPayloadDeleted
	_, err := w.conn.Multi(ctx, append(w.markDeadOps(e, resultHeader{}, nil, nil), txn.Delete(w.descriptorPath(e))))
	if err == nil {
		w.warn("task %s is dead: %s", e.id, reasonPayloadDeleted)
	}

	// The task may have been canceled or moved in the meantime.
	if failedPath(err) == w.descriptorPath(e) || failedPath(err) == w.subpath(deadDir, e.id) {
		return nil
	}
	return err
}
