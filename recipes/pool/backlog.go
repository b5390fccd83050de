package pool

import (
	"container/heap"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/recipes/internal/job"
)

// backlog holds the tasks that the dispatcher has not assigned yet. It indexes them by the reason for their
// wait (a free worker, a retry delay or a dependency), so that choosing the next task does not require a scan
// of all tasks. Removal is lazy: the indexes may contain removed tasks until the next reindex.
type backlog struct {
	byID map[string]*taskEntry

	runnable  map[taskClass]*taskHeap // tasks that only need a worker; each heap is in scheduling order
	inBackoff taskHeap                // tasks that are waiting for a retry, ordered by readyAt
	blocked   map[string][]*taskEntry // tasks with dependencies, keyed by the ID of their first dependency

	// maybeFinished holds the dependencies (keys of blocked) that are not in the backlog, and so may have finished.
	maybeFinished map[string]bool
}

// taskClass groups tasks that are eligible for the same set of workers.
type taskClass struct {
	tags, failedOn string // descriptor.Tags and descriptor.FailedOn, joined so that the struct can be a map key
	tries          job.Tries
}

func classOf(o descriptor) taskClass {
	return taskClass{strings.Join(o.Tags, "\x00"), strings.Join(o.FailedOn, "\x00"), o.tries()}
}

func newBacklog() *backlog {
	b := &backlog{byID: make(map[string]*taskEntry)}
	b.reindex()
	return b
}

// reindex rebuilds the indexes from byID.
func (b *backlog) reindex() {
	b.runnable = make(map[taskClass]*taskHeap)
	b.inBackoff = taskHeap{compare: func(x, y *taskEntry) int { return x.readyAt.Compare(y.readyAt) }}
	b.blocked = make(map[string][]*taskEntry)
	b.maybeFinished = make(map[string]bool)
	now := time.Now()
	for _, e := range b.byID {
		b.index(e, now)
	}
}

// index adds e to the index that matches the reason for its wait.
func (b *backlog) index(e *taskEntry, now time.Time) {
	switch {
	case len(e.desc.After) > 0:
		dep := e.desc.After[0]
		b.blocked[dep] = append(b.blocked[dep], e)
		if b.byID[dep] == nil {
			b.maybeFinished[dep] = true
		}
	case now.Before(e.readyAt):
		heap.Push(&b.inBackoff, e)
	default:
		class := classOf(e.desc)
		if b.runnable[class] == nil {
			b.runnable[class] = &taskHeap{compare: compareSchedulingOrder}
		}
		heap.Push(b.runnable[class], e)
	}
}

// contains reports whether e is still in the backlog, as opposed to being a stale index entry.
func (b *backlog) contains(e *taskEntry) bool { return b.byID[e.id] == e }

func (b *backlog) remove(id string) {
	delete(b.byID, id)
	if len(b.blocked[id]) > 0 {
		b.maybeFinished[id] = true
	}
}

// promoteDueRetries moves the tasks whose retry delay has elapsed to the runnable heaps.
func (b *backlog) promoteDueRetries() {
	now := time.Now()
	for b.inBackoff.Len() > 0 && !now.Before(b.inBackoff.first().readyAt) {
		if e := b.inBackoff.removeFirst(); b.contains(e) {
			b.index(e, now)
		}
	}
}

// firstOfEachClass returns the first runnable task of each class, in scheduling order.
func (b *backlog) firstOfEachClass() (first []*taskEntry) {
	b.promoteDueRetries()
	for _, class := range b.runnable {
		for class.Len() > 0 && !b.contains(class.first()) {
			class.removeFirst()
		}
		if class.Len() > 0 {
			first = append(first, class.first())
		}
	}
	slices.SortFunc(first, compareSchedulingOrder)
	return first
}

// removeRunnable calls assign for the runnable tasks in scheduling order. It removes and returns the tasks
// for which assign returns true, up to maxTasks. If assign finds no worker for a task, the rest of that
// task's class is skipped, because those tasks need the same workers.
func (b *backlog) removeRunnable(maxTasks int, assign func(*taskEntry) bool) (assigned []*taskEntry) {
	classes := slices.Collect(maps.Values(b.runnable))
	for len(assigned) < maxTasks {
		classes = slices.DeleteFunc(classes, func(h *taskHeap) bool { return h.Len() == 0 })
		if len(classes) == 0 {
			break
		}

		next := slices.MinFunc(classes, func(x, y *taskHeap) int { return compareSchedulingOrder(x.first(), y.first()) })
		switch e := next.first(); {
		case !b.contains(e):
			next.removeFirst()
		case assign(e):
			b.remove(e.id)
			assigned = append(assigned, next.removeFirst())
		default:
			classes = slices.DeleteFunc(classes, func(h *taskHeap) bool { return h == next })
		}
	}
	return assigned
}

// taskHeap is a min-heap of tasks, ordered by compare. It implements [heap.Interface].
type taskHeap struct {
	tasks   []*taskEntry
	compare func(a, b *taskEntry) int
}

func (h *taskHeap) first() *taskEntry { return h.tasks[0] }

func (h *taskHeap) removeFirst() *taskEntry {
	e := h.first()
	heap.Pop(h)
	return e
}

func (h *taskHeap) Len() int           { return len(h.tasks) }
func (h *taskHeap) Less(i, j int) bool { return h.compare(h.tasks[i], h.tasks[j]) < 0 }
func (h *taskHeap) Swap(i, j int)      { h.tasks[i], h.tasks[j] = h.tasks[j], h.tasks[i] }

func (h *taskHeap) Push(x any) {
	if e, ok := x.(*taskEntry); ok {
		h.tasks = append(h.tasks, e)
	}
}

func (h *taskHeap) Pop() any {
	e := h.tasks[len(h.tasks)-1]
	h.tasks = h.tasks[:len(h.tasks)-1]
	return e
}
