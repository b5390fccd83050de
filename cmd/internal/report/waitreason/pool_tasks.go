package waitreason

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// Backlog is a snapshot of a pool's unfinished tasks and its workers.
type Backlog struct {
	order   []string // task IDs, in scheduling order
	tasks   map[string]pool.Line
	workers []pool.WorkerStatus // without those that are draining
}

// ReadBacklog reads the pool at path.
func ReadBacklog(ctx context.Context, conn *ops.Conn, path string) (*Backlog, error) {
	tasks, err := pool.List(ctx, conn, path, []string{"waiting", "ready", "running"})
	if err != nil {
		return nil, err
	}
	state, err := pool.Look(ctx, conn, path)
	if err != nil {
		return nil, err
	}
	return newBacklog(tasks, state.Workers), nil
}

func newBacklog(tasks []pool.Line, workers []pool.WorkerStatus) *Backlog {
	b := &Backlog{tasks: make(map[string]pool.Line), workers: slices.DeleteFunc(workers, func(w pool.WorkerStatus) bool { return w.Drain })}
	for _, task := range tasks {
		b.order, b.tasks[task.Task] = append(b.order, task.Task), task
	}
	return b
}

// Why returns why a task cannot start, or "" if it has started. stuck reports that no current worker can ever run it.
func (b *Backlog) Why(task pool.Line) (why string, stuck bool) {
	if task.State == "ready" {
		return "needs a free slot", false
	}
	if task.State != "waiting" {
		return "", false
	}

	suitable, free := false, false
	for _, w := range b.workers {
		if !slices.ContainsFunc(task.Tags, func(tag string) bool { return !slices.Contains(w.Tags, tag) }) {
			suitable, free = true, free || w.Running+w.Ready < w.Slots
		}
	}

	after := slices.DeleteFunc(slices.Clone(task.After), func(id string) bool { return b.tasks[id].Task == "" })
	switch {
	case !suitable && len(task.Tags) > 0:
		return "needs tags " + strings.Join(task.Tags, ","), true
	case len(after) > 0:
		return "runs after " + strings.Join(after, ","), false
	case !suitable:
		return "needs a worker", true
	case task.Failed > 0:
		return "awaits a retry", false
	case !free:
		return "needs a free slot", false
	}
	return "is postponed or unassigned", false
}

// obstacle describes the task that holds up the tasks with the given IDs, or the whole pool if there are no IDs. A stuck
// task comes first, even if it is only a dependency. Other tasks matter only while no awaited task is running.
func (b *Backlog) obstacle(ids []string) (text string, stuck bool) {
	if len(ids) == 0 {
		ids = b.order
	}

	seen := make(map[string]bool)
	for next := slices.Clone(ids); len(next) > 0; next = next[1:] {
		task := b.tasks[next[0]]
		if seen[task.Task] {
			continue
		}
		seen[task.Task], next = true, append(next, task.After...)

		switch why, stuck := b.Why(task); {
		case stuck && len(task.Tags) > 0:
			return fmt.Sprintf("no worker has the tags %s (task %s)", strings.Join(task.Tags, ","), task.Task), true
		case stuck:
			return "no worker is taking tasks", true
		case text == "" && why != "":
			text = fmt.Sprintf("a task %s (task %s)", why, task.Task)
		}
	}

	if slices.ContainsFunc(ids, func(id string) bool { return b.tasks[id].State == "running" }) {
		return "", false
	}
	return text, false
}
