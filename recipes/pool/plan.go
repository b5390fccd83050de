package pool

import (
	"context"
	"slices"
	"time"
)

// freeCapacity returns how many more tasks may be assigned to the worker; the result may be negative. A
// healthy worker is assigned up to two tasks per slot, plus one, so that it can start the next task without
// waiting for the dispatcher. A failing worker (see job.Standing) gets one task at a time.
func (s *workerState) freeCapacity() int {
	switch {
	case !s.takesTasks(), s.profile.Failing && time.Now().Before(s.backoffUntil):
		return 0
	case s.profile.Failing:
		return 1 - len(s.assigned)
	}
	return 2*s.profile.Slots + 1 - len(s.assigned)
}

// freeSlots returns how many more tasks the worker could start now.
func (s *workerState) freeSlots() int { return min(s.freeCapacity(), s.profile.Slots-len(s.assigned)) }

func (s *workerState) takesTasks() bool { return !s.exited && !s.profile.Drain && s.profile.Slots > 0 }

func (s *workerState) hasTags(o descriptor) bool {
	return !slices.ContainsFunc(o.Tags, func(tag string) bool { return !slices.Contains(s.profile.Tags, tag) })
}

// chooseWorker sets e.chosenWorker to the eligible worker with spare capacity that has the fewest tasks per
// slot, or to nil if there is none. The view counts the task as assigned from then on, although nothing has
// been written yet.
func (v *view) chooseWorker(e *taskEntry) { v.chooseWorkerBy(e, (*workerState).freeCapacity) }

// chooseWorkerBy is like chooseWorker, but uses the given function to compute a worker's spare capacity.
func (v *view) chooseWorkerBy(e *taskEntry, capacity func(*workerState) int) {
	e.chosenWorker = nil
	isEligible := v.eligibleFor(e.desc)
	for _, m := range v.workers {
		if capacity(m) > 0 && isEligible(m) && (e.chosenWorker == nil || m.isLessLoaded(e.chosenWorker)) {
			e.chosenWorker = m
		}
	}

	if e.chosenWorker != nil {
		e.chosenWorker.assigned[e.id] = true
		e.chosenWorker.cacheDescriptor(&taskEntry{id: e.id, worker: e.chosenWorker.name, desc: e.desc})
		e.chosenWorker.startBackoff()
	}
}

// isLessLoaded reports whether s has fewer tasks per slot than o. Ties are broken by name.
func (s *workerState) isLessLoaded(o *workerState) bool {
	a, b := len(s.assigned)*o.profile.Slots, len(o.assigned)*s.profile.Slots
	return a < b || (a == b && s.name < o.name)
}

// planAssignments chooses workers for up to maxTasks waiting tasks, as capacity allows. It removes these tasks from the
// backlog; they are reread if the assignment fails.
func (v *view) planAssignments(maxTasks int) []*taskEntry {
	capacity := 0
	for _, m := range v.workers {
		capacity += max(m.freeCapacity(), 0)
	}
	v.backlog.promoteDueRetries()
	capacityFor := v.capacityByPriority()
	return v.backlog.removeRunnable(min(maxTasks, capacity), func(e *taskEntry) bool {
		v.chooseWorkerBy(e, capacityFor(e))
		return e.chosenWorker != nil
	})
}

// dropFinishedDependencies examines the blocked tasks whose first dependency is no longer waiting or
// assigned. It removes the successful tasks from their dependency lists, and returns those that depend on a
// dead or missing task.
func (v *view) dropFinishedDependencies(ctx context.Context) (unrunnable []*taskEntry, err error) {
	var blocked []*taskEntry
	var ended []string
	for dep := range v.backlog.maybeFinished {
		if !v.isUnfinished(dep) {
			ended = append(ended, dep)
			blocked = append(blocked, v.backlog.blocked[dep]...)
		}
	}
	blocked = slices.DeleteFunc(blocked, func(e *taskEntry) bool { return !v.backlog.contains(e) })
	slices.SortFunc(blocked, compareSchedulingOrder)

	unknown := make(map[string]bool)
	for _, e := range blocked {
		for _, dep := range e.desc.After {
			if !v.isUnfinished(dep) {
				unknown[dep] = true
			}
		}
	}

	states, err := v.readStates(ctx, sortedKeys(unknown))
	if err != nil {
		return nil, err
	}

	for _, dep := range ended {
		delete(v.backlog.blocked, dep)
		delete(v.backlog.maybeFinished, dep)
	}

	for _, e := range blocked {
		v.dropDone(e, states)
		v.backlog.index(e, time.Now())

		i := slices.IndexFunc(e.desc.After, func(dep string) bool { return unknown[dep] && states[dep] != tasksDir })
		if i >= 0 {
			dep := e.desc.After[i]
			dying := *e // leave e unchanged in the view, in case the dependency is revived first
			dying.desc.Why = "it needs " + dep + ", whose result has been removed"
			if states[dep] == deadDir {
				dying.desc.Why = deadDependencyReason(dep)
				dying.deadDependency = dep
			}
			unrunnable = append(unrunnable, &dying)
		}
	}

	return unrunnable, nil
}

// dropDone removes the successful tasks from the dependencies of e, and reports whether there were any. states is
// the result of readStates. The caller must index e again.
func (v *view) dropDone(e *taskEntry, states map[string]string) bool {
	before := len(e.desc.After)
	e.desc.After = slices.DeleteFunc(e.desc.After, func(dep string) bool { return states[dep] == doneDir })
	if len(e.desc.After) == before {
		return false
	}

	e.hasUnsaved = true
	v.hasUnsaved = true
	return true
}

// isUnfinished reports whether the view lists a task as waiting or assigned.
func (v *view) isUnfinished(id string) bool {
	if v.backlog.byID[id] != nil {
		return true
	}
	for _, m := range v.workers {
		if m.assigned[id] {
			return true
		}
	}
	return false
}

// overloadedWorkers returns the workers with more tasks than slots, most loaded first. It returns nil if no
// worker has a free slot to take a task over.
func (v *view) overloadedWorkers() []*workerState {
	var full []*workerState
	idle := false
	for _, m := range v.workers {
		idle = idle || m.freeSlots() > 0
		if m.hasQueuedTasks() {
			full = append(full, m)
		}
	}
	if !idle {
		return nil
	}

	slices.SortFunc(full, func(a, b *workerState) int {
		if b.isLessLoaded(a) {
			return -1
		}
		return 1
	})
	return full
}

// planMoves chooses new workers for the unstarted tasks that exceed the slots of the worker from, as long as
// other workers have free slots. It returns the tasks to move.
func (v *view) planMoves(from *workerState, assignedTasks []*taskEntry) []*taskEntry {
	// Sort the least urgent tasks first.
	slices.SortFunc(assignedTasks, func(a, b *taskEntry) int { return compareSchedulingOrder(b, a) })

	var moved []*taskEntry
	for _, e := range assignedTasks {
		if e.started() || len(from.assigned) <= from.profile.Slots {
			continue
		}
		v.chooseWorkerBy(e, (*workerState).freeSlots)
		if e.chosenWorker != nil { // necessarily a different worker, since from has no free slot
			delete(from.assigned, e.id)
			moved = append(moved, e)
		}
	}
	return moved
}
