package pool

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// This file prevents priority inversion. A worker is assigned more tasks than it has slots, so that it need
// not wait for the dispatcher. The surplus tasks are called queued.
//
// The dispatcher cannot predict which worker will have a free slot next. If that worker had a queued task of
// low priority, it would start the task ahead of a more urgent task that is unassigned or queued at another
// worker. The dispatcher therefore takes such queued tasks back, and assigns the urgent task to the worker
// once it has capacity.
//
// The dispatcher gets no watch event when a task starts, so it has to read the descriptors to learn which
// tasks are still queued. fixPriorityInversions skips those reads if the candidate tasks are known to have
// equal priority.

// priorityCutoffs maps each worker to the priority of the most urgent task that it is eligible for, within
// some set of tasks. Lower numbers are more urgent.
type priorityCutoffs map[*workerState]int

// hasMoreUrgent reports whether m is eligible for a task that is more urgent than the given priority.
func (c priorityCutoffs) hasMoreUrgent(m *workerState, priority int) bool {
	best, ok := c[m]
	return ok && best < priority
}

// cutoffsFor computes the cutoffs for list, which must be in scheduling order. A task does not count for the
// worker that it is assigned to.
func (v *view) cutoffsFor(list []*taskEntry) priorityCutoffs {
	b := make(priorityCutoffs)
	remaining := slices.DeleteFunc(slices.Collect(maps.Values(v.workers)), func(m *workerState) bool { return !m.takesTasks() })
	for _, e := range list {
		if !slices.ContainsFunc(remaining, func(m *workerState) bool { return m.name != e.worker }) {
			continue
		}
		isEligible := v.eligibleFor(e.desc)
		remaining = slices.DeleteFunc(remaining, func(m *workerState) bool {
			canRun := m.name != e.worker && isEligible(m)
			if canRun {
				b[m] = e.desc.Priority
			}
			return canRun
		})
	}
	return b
}

// hasQueuedTasks reports whether the worker has more tasks than slots.
func (s *workerState) hasQueuedTasks() bool { return !s.exited && len(s.assigned) > s.profile.Slots }

// hasStartedAll reports whether all of the worker's tasks are known to have started.
func (s *workerState) hasStartedAll() bool {
	for id := range s.assigned {
		if known := s.descriptors[id]; known == nil || !known.started() {
			return false
		}
	}
	return true
}

// forEachMaybeQueued calls f for each task of every worker that has more tasks than slots, skipping tasks
// that are known to have started. known is nil if the task's descriptor is not cached.
func (v *view) forEachMaybeQueued(f func(m *workerState, id string, known *taskEntry)) {
	for _, m := range v.workers {
		if !m.hasQueuedTasks() {
			continue
		}
		for id := range m.assigned {
			if known := m.descriptors[id]; known == nil || !known.started() {
				f(m, id, known)
			}
		}
	}
}

// queuedTasks returns the queued tasks of all workers, in scheduling order.
func (v *view) queuedTasks() (all []*taskEntry) {
	unstarted := make(map[*workerState][]*taskEntry)
	v.forEachMaybeQueued(func(m *workerState, _ string, known *taskEntry) {
		if known != nil {
			unstarted[m] = append(unstarted[m], known)
		}
	})

	for m, list := range unstarted {
		slices.SortFunc(list, compareSchedulingOrder)
		aboutToStart := max(m.profile.Slots-(len(m.assigned)-len(list)), 0)
		all = append(all, list[aboutToStart:]...)
	}

	slices.SortFunc(all, compareSchedulingOrder)
	return all
}

// queuedPriorityRange returns a lower and an upper bound on the priority numbers of the queued tasks. A task
// whose descriptor is not cached may have any priority. If no task is queued, first > last.
func (v *view) queuedPriorityRange() (first, last int) {
	first, last = math.MaxInt, math.MinInt
	v.forEachMaybeQueued(func(_ *workerState, _ string, known *taskEntry) {
		if known == nil {
			first, last = min(first, 0), max(last, MaxPriority)
		} else {
			first, last = min(first, known.desc.Priority), max(last, known.desc.Priority)
		}
	})
	return first, last
}

// capacityByPriority returns a function that gives each worker's capacity for a task. The capacity is 0 if
// the worker could run a more urgent task that is queued elsewhere. The function must be called for tasks in
// scheduling order.
func (v *view) capacityByPriority() func(*taskEntry) func(*workerState) int {
	priority, _ := v.queuedPriorityRange()
	var urgent priorityCutoffs
	return func(e *taskEntry) func(*workerState) int {
		if e.desc.Priority > priority {
			urgent = v.cutoffsFor(v.queuedTasks())
		}
		priority = e.desc.Priority
		return func(m *workerState) int {
			if urgent.hasMoreUrgent(m, priority) {
				return 0
			}
			return m.freeCapacity()
		}
	}
}

// planPriorityMoves returns, for each worker, the queued tasks that should be taken from it, and updates the
// view accordingly. A task moves to another worker's free slot if there is one. Otherwise it returns to
// waiting/ if it would start before a more urgent task. The argument holds the cutoffs for the unassigned
// tasks.
func (v *view) planPriorityMoves(waiting priorityCutoffs) map[*workerState][]*taskEntry {
	leaving := make(map[*workerState][]*taskEntry)
	leave := func(e *taskEntry) {
		from := v.workers[e.worker]
		delete(from.assigned, e.id)
		leaving[from] = append(leaving[from], e)
	}

	free := 0
	for _, m := range v.workers {
		free += max(m.freeSlots(), 0)
	}

	var staying []*taskEntry
	for _, e := range v.queuedTasks() {
		e.chosenWorker = nil
		if free > 0 {
			v.chooseWorkerBy(e, func(m *workerState) int {
				// Leave the slot to a waiting task that is at least as urgent.
				if waiting.hasMoreUrgent(m, e.desc.Priority+1) {
					return 0
				}
				return m.freeSlots()
			})
		}

		if e.chosenWorker == nil {
			staying = append(staying, e)
			continue
		}
		free--
		leave(e)
	}

	elsewhere := v.cutoffsFor(staying)
	for _, e := range staying {
		if m := v.workers[e.worker]; waiting.hasMoreUrgent(m, e.desc.Priority) || elsewhere.hasMoreUrgent(m, e.desc.Priority) {
			leave(e)
		}
	}

	return leaving
}

// readQueuedDescriptors rereads the possibly queued tasks to learn which of them have started.
func (v *view) readQueuedDescriptors(ctx context.Context) error {
	var list []*taskEntry
	v.forEachMaybeQueued(func(m *workerState, id string, _ *taskEntry) {
		delete(m.descriptors, id)
		list = append(list, &taskEntry{id: id, worker: m.name})
	})
	list, err := v.readDescriptors(ctx, list)
	for _, e := range list {
		v.workers[e.worker].cacheDescriptor(e)
	}
	return err
}

// cacheDescriptor caches the descriptor of a task assigned to the worker.
func (s *workerState) cacheDescriptor(e *taskEntry) {
	if s.descriptors == nil {
		s.descriptors = make(map[string]*taskEntry)
	}
	s.descriptors[e.id] = e
}

// fixPriorityInversions carries out the moves that planPriorityMoves selects, and reports whether it selected
// any.
func (d *dispatcher) fixPriorityInversions(ctx context.Context) (found bool, err error) {
	first, last := d.queuedPriorityRange()
	if first > last {
		return false, nil
	}

	waiting := d.cutoffsFor(d.backlog.firstOfEachClass())
	for _, priority := range waiting {
		first, last = min(first, priority), max(last, priority)
	}
	if first == last {
		return false, nil
	}

	if err := d.readQueuedDescriptors(ctx); err != nil {
		return false, err
	}

	leaving := d.planPriorityMoves(waiting)
	for from, list := range leaving {
		for batch := range slices.Chunk(list, assignBatchSize) {
			if err := d.moveQueued(ctx, from, batch); err != nil {
				return false, err
			}
		}
	}
	return len(leaving) > 0, nil
}

// moveQueued moves queued tasks away from a worker, unless the worker has already started one of them. That
// race is common with short tasks, so it invalidates only the workers involved, and not the backlog.
func (d *dispatcher) moveQueued(ctx context.Context, from *workerState, list []*taskEntry) error {
	var all []wire.MultiOp
	for _, e := range list {
		all = append(all, d.moveOps(e)...)
	}

	err := d.commit(ctx, all)
	changed := errors.Is(err, ops.ErrBadVersion) || errors.Is(err, ops.ErrNoNode)
	if !changed || !slices.ContainsFunc(list, func(e *taskEntry) bool { return d.descriptorPath(e) == failedPath(err) }) {
		return err
	}

	from.assignedCache.stale.Store(true)
	for _, e := range list {
		if e.chosenWorker != nil {
			e.chosenWorker.assignedCache.stale.Store(true)
		}
	}
	return nil
}
