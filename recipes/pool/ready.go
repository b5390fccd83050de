package pool

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// assignment is a task that the dispatcher has given to this worker.
type assignment struct {
	Job

	entry  *entry
	cancel context.CancelFunc // set once the task runs

	submitted  int64        // czxid of the payload znode
	verifiedAt atomic.Int32 // version of given/WORKER when the task was last confirmed to belong to this worker; see identity.go
}

// assignmentSet tracks a worker's assigned tasks, both pending and running. It is safe for concurrent use.
type jobs struct {
	mu      sync.Mutex
	changed *sync.Cond
	ready   []*assignment          // tasks that have not started, in scheduling order
	all     map[string]*assignment // keyed by ID; includes running tasks
	closed  bool                   // the worker starts no more tasks
}

func (s *jobs) init() {
	s.changed = sync.NewCond(&s.mu)
	s.all = make(map[string]*assignment)
}

// close makes all current and future calls to next return nil.
func (s *jobs) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.changed.Broadcast()
}

// next removes and returns the next pending task. If there is none and wait is set, it blocks until a task is
// added or close is called. It returns nil if it has no task or close has been called.
func (s *jobs) next(wait bool) *assignment {
	s.mu.Lock()
	defer s.mu.Unlock()
	for wait && !s.closed && len(s.ready) == 0 {
		s.changed.Wait()
	}
	if s.closed || len(s.ready) == 0 {
		return nil
	}
	j := s.ready[0]
	s.ready = s.ready[1:]
	return j
}

// add adds a task that the worker may start.
func (s *jobs) add(j *assignment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all[j.Task] = j
	at, _ := slices.BinarySearchFunc(s.ready, j, func(a, b *assignment) int { return runsBefore(a.entry, b.entry) })
	s.ready = slices.Insert(s.ready, at, j)
	s.changed.Signal()
}

// setCancel registers the cancel function of a task that is starting. If the task has already been taken from
// the worker, setCancel calls the function immediately.
func (s *jobs) start(j *assignment, cancel context.CancelFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	j.cancel = cancel
	if s.all[j.Task] != j {
		cancel()
	}
}

// remove forgets a task that has finished or was reassigned.
func (s *jobs) remove(j *assignment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all[j.Task] == j {
		delete(s.all, j.Task)
	}
}

// drop forgets a task that the worker no longer owns, and cancels it if it is running.
func (s *jobs) drop(j *assignment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all[j.Task] == j {
		delete(s.all, j.Task)
	}
	s.ready = slices.DeleteFunc(s.ready, func(other *assignment) bool { return other == j })
	if j.cancel != nil {
		j.cancel()
	}
}

func (s *jobs) list() []*assignment {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.all))
}

// reconcile compares the set with names, the task IDs that are currently assigned to the worker, and returns
// the IDs that are not in the set yet. Tasks that are no longer listed were canceled or reassigned, so
// reconcile removes them and stops them if they are running.
func (s *jobs) update(names []string) (fresh []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	listed := set(names)
	for _, id := range names {
		if s.all[id] == nil {
			fresh = append(fresh, id)
		}
	}
	for id, j := range s.all {
		if listed[id] {
			continue
		}
		delete(s.all, id)
		if j.cancel != nil {
			j.cancel()
		}
	}
	s.ready = slices.DeleteFunc(s.ready, func(j *assignment) bool { return s.all[j.Task] != j })
	return fresh
}

// watchAssignments keeps w.assignments in sync with the children of given/WORKER until ctx is done. It calls
// stop if that znode is deleted.
func (w *worker) receive(ctx context.Context, stop context.CancelCauseFunc) {
	var pause await.Backoff
	reported := ""
	for ctx.Err() == nil {
		names, dir, events, err := w.c.ChildrenW(ctx, w.subpath(given, w.name))
		if errors.Is(err, ops.ErrNoNode) {
			stop(errRemoved)
			return
		}
		if err == nil {
			err = w.verifyAll(ctx, dir.Version)
		}
		if err == nil {
			err = w.fetch(ctx, w.jobs.update(names), dir.Version)
		}
		if err != nil {
			if errors.Is(err, ops.ErrNoAuth) && err.Error() != reported {
				reported = err.Error()
				w.notify("cannot take tasks: %v", err)
			}
			await.Pause(ctx, pause.Next())
			continue
		}
		select {
		case <-events:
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
func (w *worker) fetch(ctx context.Context, fresh []string, version int32) error {
	if len(fresh) == 0 {
		return nil
	}
	nodes := w.subpaths(tasks, fresh)
	var payloads []ops.Found
	var readErr error
	var payloadRead sync.WaitGroup
	payloadRead.Go(func() { payloads, readErr = w.c.ReadAll(ctx, nodes, ops.Want{Data: true}) })
	list, err := w.read(ctx, newEntries(w.name, fresh))
	payloadRead.Wait()
	if err = errors.Join(err, readErr); err != nil {
		return err
	}
	slices.SortFunc(list, runsBefore) // add the most urgent task first, because an idle slot starts it immediately
	for _, e := range list {
		payload := payloads[slices.Index(fresh, e.id)]
		if e.started() {
			continue
		}
		if payload.Err != nil {
			readErr = cmp.Or(readErr, w.handleUnreadablePayload(ctx, e, payload.Err))
			continue
		}
		j := &assignment{entry: e, submitted: payload.Stat.Czxid, Job: Job{
			Task: e.id, Payload: payload.Data, Line: e.desc.Line, Try: e.desc.Failed + e.desc.Later + 1, Node: w.node(e), Fence: e.stat.Czxid, Output: w.settings.Output,
		}}
		j.verifiedAt.Store(version)
		w.jobs.add(j)
	}
	return readErr
}

// handleUnreadablePayload marks a task as dead if its payload was deleted. Any other read error is returned.
func (w *worker) handleUnreadablePayload(ctx context.Context, e *entry, readErr error) error {
	if !errors.Is(readErr, ops.ErrNoNode) {
		return &ops.Error{Op: "get", Path: w.subpath(tasks, e.id), Err: readErr}
	}
	e.desc.Why = noPayload
	_, err := w.c.Multi(ctx, append(w.markDeadOps(e, resultHeader{}, nil, nil), txn.Delete(w.node(e))))
	if err == nil {
		w.notify("task %s is dead: %s", e.id, noPayload)
	}
	if failedPath(err) == w.node(e) || failedPath(err) == w.subpath(dead, e.id) { // the task was canceled or moved in the meantime
		return nil
	}
	return err
}
