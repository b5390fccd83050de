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

// descriptor holds a task's scheduling metadata, without the payload. It is stored as JSON in the znode that
// moves between waiting/ID and given/WORKER/ID.
type descriptor struct {
	Priority int      `json:"priority"`
	Tags     []string `json:"tags,omitempty"`      // tags that a worker must have to run the task
	After    []string `json:"after,omitempty"`     // IDs of the tasks that must succeed first
	Tries    int      `json:"tries"`               // maximum number of attempts
	Failed   int      `json:"failed,omitempty"`    // number of failed attempts
	Later    int      `json:"later,omitempty"`     // number of times the command postponed the task
	Why      string   `json:"why,omitempty"`       // reason for the last failure
	FailedOn []string `json:"failed_on,omitempty"` // workers on which the task recently failed, oldest first
	Line     bool     `json:"line,omitempty"`      // the payload is a line of text
	Since    int64    `json:"since,omitempty"`     // zxid of the submission; omitted in a new descriptor, whose own czxid is used
}

// taskEntry is an unfinished task and the current location of its descriptor.
type entry struct {
	id     string
	worker string // the assigned worker; "" while the task is waiting
	desc   descriptor
	stat   ops.Stat // stat of the descriptor znode

	// The remaining fields are used only by the dispatcher.
	readyAt        time.Time // when the retry backoff ends
	target         *member   // the worker that the task is about to be assigned to
	deadDependency string    // ID of the dead dependency, if that is why this task is being marked dead
}

// started reports whether a worker has started the task.
func (e *entry) started() bool { return e.worker != "" && recipelayout.TaskStarted(e.stat.Version) }

// node returns the path of a task's descriptor.
func (p pool) node(e *entry) string {
	if e.worker == "" {
		return p.subpath(waiting, e.id)
	}
	return p.subpath(given, e.worker, e.id)
}

// compareSchedulingOrder orders tasks by priority, then by submission time, then by ID.
func runsBefore(a, b *entry) int {
	return cmp.Or(cmp.Compare(a.desc.Priority, b.desc.Priority), cmp.Compare(a.desc.Since, b.desc.Since), strings.Compare(a.id, b.id))
}

// readDescriptors loads the descriptors of the given tasks into their entries. It returns the entries whose
// descriptor is valid and still at the expected path.
func (p pool) read(ctx context.Context, list []*entry) ([]*entry, error) {
	nodes := make([]string, len(list))
	for i, e := range list {
		nodes[i] = p.node(e)
	}
	found, err := p.c.ReadAll(ctx, nodes, ops.Want{Data: true})
	if err != nil {
		return nil, err
	}
	present := make([]*entry, 0, len(list))
	for i, e := range list {
		switch err := found[i].Err; {
		case errors.Is(err, ops.ErrNoNode):
			continue
		case err != nil:
			return nil, &ops.Error{Op: "get", Path: nodes[i], Err: err}
		}
		if json.Unmarshal(found[i].Data, &e.desc) != nil || e.desc.Tries == 0 {
			continue // not a descriptor written by this package
		}
		if e.stat = found[i].Stat; e.desc.Since == 0 {
			e.desc.Since = e.stat.Czxid
		}
		present = append(present, e)
	}
	return present, nil
}

// tasksOf returns the tasks assigned to a worker.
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

// assigned returns all assigned tasks, without loading their descriptors.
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

// unfinishedTasks returns the waiting and assigned tasks in scheduling order. The result is not an atomic
// snapshot, so it may omit a task that moves during the call.
func (p pool) unfinishedTasks(ctx context.Context) ([]*entry, error) {
	// List the assigned tasks first. A task that fails between the two listings moves to waiting/, so the
	// second listing still finds it.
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

// readStates maps each task ID to the name of the parent znode that contains the task: "tasks" (unfinished),
// "done" or "dead". Unknown IDs are omitted. A task moves from tasks/ to done/ or dead/, so the parents are
// read in that order. tasks/ is read again at the end, because [Revive] may have moved a dead task back.
func (p pool) states(ctx context.Context, ids []string) (map[string]string, error) {
	in := make(map[string]string, len(ids))
	for _, dir := range []string{tasks, done, dead, tasks} {
		var open, nodes []string
		for _, id := range ids {
			if in[id] == "" {
				open, nodes = append(open, id), append(nodes, p.subpath(dir, id))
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
				in[open[i]] = dir
			}
		}
	}
	return in, nil
}
