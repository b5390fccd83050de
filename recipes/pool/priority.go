package pool

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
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
type priorityCutoffs map[*member]int

// hasMoreUrgent reports whether m is eligible for a task that is more urgent than the given priority.
func (b priorityCutoffs) outranks(m *member, priority int) bool {
	best, ok := b[m]
	return ok && best < priority
}

// cutoffsFor computes the cutoffs for list, which must be in scheduling order. A task does not count for the
// worker that it is assigned to.
func (v *view) cutoffsFor(list []*entry) priorityCutoffs {
	b := make(priorityCutoffs)
	open := slices.DeleteFunc(slices.Collect(maps.Values(v.members)), func(m *member) bool { return !m.takesTasks() })
	for _, e := range list {
		if !slices.ContainsFunc(open, func(m *member) bool { return m.name != e.worker }) {
			continue
		}
		isEligible := v.eligibleFor(e.desc)
		open = slices.DeleteFunc(open, func(m *member) bool {
			barred := m.name != e.worker && isEligible(m)
			if barred {
				b[m] = e.desc.Priority
			}
			return barred
		})
	}
	return b
}

// hasQueue reports whether the worker has more tasks than slots.
func (m *member) hasQueue() bool { return !m.gone && len(m.assigned) > m.profile.Slots }

// forEachMaybeQueued calls f for each task of every worker that has more tasks than slots, skipping tasks
// that are known to have started. known is nil if the task's descriptor is not cached.
func (v *view) forEachMaybeQueued(f func(m *member, id string, known *entry)) {
	for _, m := range v.members {
		if !m.hasQueue() {
			continue
		}
		for id := range m.assigned {
			if known := m.descriptors[id]; known == nil || !known.started() {
				f(m, id, known)
			}
		}
	}
}

// queued returns the queued tasks of all workers, in scheduling order.
func (v *view) queued() (all []*entry) {
	unstarted := make(map[*member][]*entry)
	v.forEachMaybeQueued(func(m *member, _ string, known *entry) {
		if known != nil {
			unstarted[m] = append(unstarted[m], known)
		}
	})
	for m, list := range unstarted {
		slices.SortFunc(list, runsBefore)
		aboutToStart := max(m.profile.Slots-(len(m.assigned)-len(list)), 0)
		all = append(all, list[aboutToStart:]...)
	}
	slices.SortFunc(all, runsBefore)
	return all
}

// queuedPriorityRange returns a lower and an upper bound on the priority numbers of the queued tasks. A task
// whose descriptor is not cached may have any priority. If no task is queued, first > last.
func (v *view) queuedPriorities() (first, last int) {
	first, last = math.MaxInt, math.MinInt
	v.forEachMaybeQueued(func(_ *member, _ string, known *entry) {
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
func (v *view) capacityByPriority() func(*entry) func(*member) int {
	priority, _ := v.queuedPriorities()
	var urgent priorityCutoffs
	return func(e *entry) func(*member) int {
		if e.desc.Priority > priority {
			urgent = v.cutoffsFor(v.queued())
		}
		priority = e.desc.Priority
		return func(m *member) int {
			if urgent.outranks(m, priority) {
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
func (v *view) misplaced(waiting priorityCutoffs) map[*member][]*entry {
	leaving := make(map[*member][]*entry)
	leave := func(e *entry) {
		from := v.members[e.worker]
		delete(from.assigned, e.id)
		leaving[from] = append(leaving[from], e)
	}
	free := 0
	for _, m := range v.members {
		free += max(m.freeSlots(), 0)
	}
	var staying []*entry
	for _, e := range v.queued() {
		if e.target = nil; free > 0 {
			v.chooseBy(e, func(m *member) int {
				if waiting.outranks(m, e.desc.Priority+1) { // leave the slot to a waiting task that is at least as urgent
					return 0
				}
				return m.freeSlots()
			})
		}
		if e.target == nil {
			staying = append(staying, e)
			continue
		}
		free--
		leave(e)
	}
	elsewhere := v.cutoffsFor(staying)
	for _, e := range staying {
		if m := v.members[e.worker]; waiting.outranks(m, e.desc.Priority) || elsewhere.outranks(m, e.desc.Priority) {
			leave(e)
		}
	}
	return leaving
}

// readQueuedDescriptors rereads the possibly queued tasks to learn which of them have started.
func (v *view) readQueuedDescriptors(ctx context.Context) error {
	var list []*entry
	v.forEachMaybeQueued(func(m *member, id string, _ *entry) {
		delete(m.descriptors, id)
		list = append(list, &entry{id: id, worker: m.name})
	})
	list, err := v.read(ctx, list)
	for _, e := range list {
		v.members[e.worker].remember(e)
	}
	return err
}

// remember caches the descriptor of a task assigned to the worker.
func (m *member) remember(e *entry) {
	if m.descriptors == nil {
		m.descriptors = make(map[string]*entry)
	}
	m.descriptors[e.id] = e
}

// fixPriorityInversions carries out the moves that planPriorityMoves selects, and reports whether it selected
// any.
func (d *dispatcher) putUrgentFirst(ctx context.Context) (found bool, err error) {
	first, last := d.queuedPriorities()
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
	leaving := d.misplaced(waiting)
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
func (d *dispatcher) moveQueued(ctx context.Context, from *member, list []*entry) error {
	var all []wire.MultiOp
	for _, e := range list {
		all = append(all, d.moveOps(e)...)
	}
	err := d.commit(ctx, all)
	changed := errors.Is(err, ops.ErrBadVersion) || errors.Is(err, ops.ErrNoNode)
	if !changed || !slices.ContainsFunc(list, func(e *entry) bool { return d.node(e) == failedPath(err) }) {
		return err
	}
	from.tasksSource.stale.Store(true)
	for _, e := range list {
		if e.target != nil {
			e.target.tasksSource.stale.Store(true)
		}
	}
	return nil
}
