package pool

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// order is the description of a task without its payload. It moves with the task.
type order struct {
	Priority int      `json:"priority"`
	Tags     []string `json:"tags,omitempty"`  // a worker must have all of them
	After    []string `json:"after,omitempty"` // tasks that must be done first
	Tries    int      `json:"tries"`           // how often it may fail
	Failed   int      `json:"failed,omitempty"`
	Later    int      `json:"later,omitempty"`     // how often its command has postponed it
	Why      string   `json:"why,omitempty"`       // the last failure
	FailedOn []string `json:"failed_on,omitempty"` // the last workers on which it has failed, the latest last
	Line     bool     `json:"line,omitempty"`      // the payload is a line of text
	Since    int64    `json:"since,omitempty"`     // the transaction that submitted it; 0 until a worker has it
}

// entry is a task that has not ended, and its place.
type entry struct {
	id     string
	worker string // the worker that has it; "" while it waits
	order  order
	stat   ops.Stat // of the order

	// For the dispatcher:
	ready    time.Time // the end of the pause after a failure
	to       *member   // the worker chosen for it
	deadNeed string    // the dead task that it is about to die of
}

// started reports whether a worker has started the task.
func (e *entry) started() bool { return e.worker != "" && recipelayout.TaskStarted(e.stat.Version) }

// node returns the path of a task's order.
func (p pool) node(e *entry) string {
	if e.worker == "" {
		return p.subpath(waiting, e.id)
	}
	return p.subpath(given, e.worker, e.id)
}

// runsBefore compares tasks by priority, and then by the time of their submission.
func runsBefore(a, b *entry) int {
	return cmp.Or(cmp.Compare(a.order.Priority, b.order.Priority), cmp.Compare(a.order.Since, b.order.Since), strings.Compare(a.id, b.id))
}

// read reads the orders of tasks. It leaves out tasks that have moved to another place.
func (p pool) read(ctx context.Context, list []*entry) ([]*entry, error) {
	nodes := make([]string, len(list))
	for i, e := range list {
		nodes[i] = p.node(e)
	}
	found, err := p.c.ReadAll(ctx, nodes, ops.Want{Data: true})
	if err != nil {
		return nil, err
	}
	there := make([]*entry, 0, len(list))
	for i, e := range list {
		switch err := found[i].Err; {
		case errors.Is(err, ops.ErrNoNode):
			continue
		case err != nil:
			return nil, &ops.Error{Op: "get", Path: nodes[i], Err: err}
		}
		if json.Unmarshal(found[i].Data, &e.order) != nil || e.order.Tries == 0 {
			continue // not an order of this package
		}
		if e.stat = found[i].Stat; e.order.Since == 0 {
			e.order.Since = e.stat.Czxid
		}
		there = append(there, e)
	}
	return there, nil
}

// tasksOf returns the tasks that a worker has.
func (p pool) tasksOf(ctx context.Context, worker string) ([]*entry, error) {
	names, err := p.children(ctx, given, worker)
	if err != nil {
		return nil, err
	}
	return p.read(ctx, newEntries(worker, names))
}

// newEntries returns entries for tasks of a worker, or for waiting tasks if worker is "".
func newEntries(worker string, names []string) []*entry {
	list := make([]*entry, len(names))
	for i, id := range names {
		list[i] = &entry{id: id, worker: worker}
	}
	return list
}

// assigned returns the tasks that workers have, without their orders.
func (p pool) assigned(ctx context.Context) ([]*entry, error) {
	names, err := p.children(ctx, given)
	if err != nil {
		return nil, err
	}
	found, err := p.c.ReadAll(ctx, p.subpaths(given, names), ops.Want{Children: true})
	var list []*entry
	for i, f := range found {
		list = append(list, newEntries(names[i], f.Children)...)
	}
	return list, err
}

// unfinishedTasks returns all tasks that have not ended, in the order in which they are given to workers.
func (p pool) unfinishedTasks(ctx context.Context) ([]*entry, error) {
	// The workers' tasks first: a task that fails meanwhile moves to the waiting ones, so that it
	// is found twice and not missed.
	list, err := p.assigned(ctx)
	if err != nil {
		return nil, err
	}
	names, err := p.children(ctx, waiting)
	if err != nil {
		return nil, err
	}
	list, err = p.read(ctx, append(list, newEntries("", names)...))
	slices.SortFunc(list, runsBefore)
	return slices.CompactFunc(list, func(a, b *entry) bool { return a.id == b.id }), err
}

// states returns the parent of each task: tasks, done or dead. Tasks that do not exist are left
// out. A task moves from tasks to one of the others, so they are read in this order, and tasks
// again at the end, because a dead task may have been revived.
func (p pool) states(ctx context.Context, ids []string) (map[string]string, error) {
	in := make(map[string]string, len(ids))
	for _, folder := range []string{tasks, done, dead, tasks} {
		var open, nodes []string
		for _, id := range ids {
			if in[id] == "" {
				open, nodes = append(open, id), append(nodes, p.subpath(folder, id))
			}
		}
		if len(open) == 0 {
			break
		}
		found, err := p.c.ReadAll(ctx, nodes, ops.Want{Stat: true})
		if err != nil {
			return nil, err
		}
		for i, f := range found {
			if f.Err == nil {
				in[open[i]] = folder
			}
		}
	}
	return in, nil
}
