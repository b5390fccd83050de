package pool

import (
	"context"
	"slices"
	"time"
)

// freeCapacity returns how many more tasks may be assigned to the worker. A healthy worker is assigned up to
// two tasks per slot, plus one, so that the next task is already there when one finishes. A failing worker
// gets one task at a time.
func (m *member) freeCapacity() int {
	switch {
	case !m.takesTasks(), m.profile.Failing && time.Now().Before(m.restsUntil):
		return 0
	case m.profile.Failing:
		return 1 - len(m.has)
	}
	return 2*m.profile.Slots + 1 - len(m.has)
}

// freeSlots returns how many more tasks the worker could start now.
func (m *member) freeSlots() int { return min(m.freeCapacity(), m.profile.Slots-len(m.has)) }

func (m *member) takesTasks() bool { return !m.gone && !m.profile.Drain && m.profile.Slots > 0 }

func (m *member) hasTags(o order) bool {
	return !slices.ContainsFunc(o.Tags, func(tag string) bool { return !slices.Contains(m.profile.Tags, tag) })
}

// choose picks the eligible worker with spare capacity that has the fewest tasks per slot. The view then
// counts the task as assigned to that worker.
func (v *view) choose(e *entry) { v.chooseBy(e, (*member).freeCapacity) }

func (v *view) chooseBy(e *entry, room func(*member) int) {
	e.to = nil
	isSuited := v.suitedTo(e.order)
	for _, m := range v.members {
		if room(m) > 0 && isSuited(m) && (e.to == nil || m.less(e.to)) {
			e.to = m
		}
	}
	if e.to != nil {
		e.to.has[e.id] = true
		e.to.remember(&entry{id: e.id, worker: e.to.name, order: e.order})
		e.to.startRest()
	}
}

// less compares the loads of two workers, and their names if the loads are equal.
func (m *member) less(o *member) bool {
	a, b := len(m.has)*o.profile.Slots, len(o.has)*m.profile.Slots
	return a < b || (a == b && m.name < o.name)
}

// plan chooses workers for up to maxTasks waiting tasks, as capacity allows. It removes these tasks from the
// backlog; they are reread if the assignment fails.
func (v *view) plan(most int) []*entry {
	room := 0
	for _, m := range v.members {
		room += max(m.freeCapacity(), 0)
	}
	v.backlog.endPauses()
	roomFor := v.roomByPriority()
	return v.backlog.removeRunnable(min(most, room), func(e *entry) bool {
		v.chooseBy(e, roomFor(e))
		return e.to != nil
	})
}

// dropFinishedDependencies removes completed tasks from the dependency lists of blocked tasks. It returns the
// tasks that depend on a dead or missing task.
func (v *view) dropFinishedNeeds(ctx context.Context) (unrunnable []*entry, err error) {
	var blocked []*entry
	var ended []string
	for need := range v.backlog.leftNeeds {
		if !v.isOpen(need) {
			ended = append(ended, need)
			blocked = append(blocked, v.backlog.blocked[need]...)
		}
	}
	blocked = slices.DeleteFunc(blocked, func(e *entry) bool { return !v.backlog.has(e) })
	slices.SortFunc(blocked, runsBefore)
	unknown := make(map[string]bool)
	for _, e := range blocked {
		for _, need := range e.order.After {
			if !v.isOpen(need) {
				unknown[need] = true
			}
		}
	}
	states, err := v.states(ctx, keys(unknown))
	if err != nil {
		return nil, err
	}
	for _, need := range ended {
		delete(v.backlog.blocked, need)
		delete(v.backlog.leftNeeds, need)
	}
	for _, e := range blocked {
		e.order.After = slices.DeleteFunc(e.order.After, func(need string) bool { return states[need] == done })
		v.backlog.file(e, time.Now())
		i := slices.IndexFunc(e.order.After, func(need string) bool { return unknown[need] && states[need] != tasks })
		if i >= 0 {
			need := e.order.After[i]
			dying := *e // leave e unchanged in the view, in case the dependency is revived first
			dying.order.Why = needsDead(need)
			if states[need] == dead {
				dying.deadNeed = need
			}
			unrunnable = append(unrunnable, &dying)
		}
	}
	return unrunnable, nil
}

// isUnfinished reports whether the view lists a task as waiting or assigned.
func (v *view) isOpen(id string) bool {
	if v.backlog.byID[id] != nil {
		return true
	}
	for _, m := range v.members {
		if m.has[id] {
			return true
		}
	}
	return false
}

// overloaded returns the workers with more tasks than slots, if another worker has a free slot.
func (v *view) overloaded() []*member {
	var full []*member
	idle := false
	for _, m := range v.members {
		idle = idle || m.freeSlots() > 0
		if m.hasQueue() {
			full = append(full, m)
		}
	}
	if !idle {
		return nil
	}
	slices.SortFunc(full, func(a, b *member) int {
		if b.less(a) {
			return -1
		}
		return 1
	})
	return full
}

// movable returns the unstarted tasks of from that other workers could start immediately, and chooses a
// worker for each.
func (v *view) movable(from *member, had []*entry) []*entry {
	slices.SortFunc(had, func(a, b *entry) int { return runsBefore(b, a) }) // least urgent first
	var moved []*entry
	for _, e := range had {
		if e.started() || len(from.has) <= from.profile.Slots {
			continue
		}
		v.chooseBy(e, (*member).freeSlots)
		if e.to != nil { // necessarily a different worker, since from has no free slot
			delete(from.has, e.id)
			moved = append(moved, e)
		}
	}
	return moved
}
