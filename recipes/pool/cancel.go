package pool

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

// maxCancelAttempts limits how many times Cancel looks for a task that keeps moving between workers.
const maxCancelAttempts = 50

// Cancel marks unfinished tasks as dead. A worker that is running one of them terminates its command. If a
// task cannot be canceled, Cancel continues with the rest as long as the servers are reachable, and joins the
// errors. The error for a finished or unknown task is ops.ErrNoNode.
func Cancel(ctx context.Context, c *ops.Conn, path string, ids []string) error {
	p, _, err := openPool(ctx, c, path, false)
	if err != nil {
		return err
	}
	var failures []error
	for i, id := range ids {
		err := p.cancel(ctx, id)
		if errors.Is(err, ops.ErrOutcomeUnknown) && len(ids) > 1 {
			err = errtext.New(ops.ErrOutcomeUnknown, "task %q may or may not have been cancelled: no server has confirmed the request", id)
		} else if p.affectsAllTasks(ctx, err) && len(ids) > 1 {
			return errors.Join(append(failures, err, errors.New("because of this error, these tasks were not cancelled: "+strings.Join(ids[i:], " ")))...)
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// CancelAll cancels all tasks that are unfinished when it is called, and returns the IDs of those it
// canceled. It is not an error if a task finishes in the meantime.
func CancelAll(ctx context.Context, c *ops.Conn, path string) (cancelled []string, err error) {
	p, _, err := openPool(ctx, c, path, false)
	if err != nil {
		return nil, err
	}
	stages, err := p.tasksByStage(ctx)
	if err != nil {
		return nil, err
	}
	cancelled = []string{}
	var failures []error
	for _, ids := range stages {
		errs, done := make([]error, len(ids)), make([]bool, len(ids))
		outage := await.ForEach(ctx, len(ids), func(_ context.Context, i int) error { // use the outer ctx, so that one failure does not abandon in-flight writes
			err := p.cancel(ctx, ids[i])
			if p.affectsAllTasks(ctx, err) {
				return err
			}
			if done[i] = err == nil; !errors.Is(err, ops.ErrNoNode) {
				errs[i] = err
			}
			return nil
		})
		for i, id := range ids {
			if done[i] {
				cancelled = append(cancelled, id)
			}
		}
		if failures = append(failures, errs...); outage != nil {
			return cancelled, errors.Join(outage, errors.Join(failures...))
		}
	}
	return cancelled, errors.Join(failures...)
}

// tasksByStage returns three lists of task IDs: waiting, assigned but not started, and running. Canceling the
// tasks in this order prevents a worker from starting another task in place of a canceled one.
func (p pool) tasksByStage(ctx context.Context) (stages [3][]string, err error) {
	if err := p.conn.Sync(ctx, p.path); err != nil {
		return stages, err
	}
	ids, err := p.children(ctx, tasksDir)
	if err != nil {
		return stages, err
	}
	assigned, err := p.listAssigned(ctx)
	if err == nil {
		assigned, err = p.readDescriptors(ctx, assigned)
	}
	stage := make(map[string]int)
	for _, e := range assigned {
		if stage[e.id] = 1; e.started() {
			stage[e.id] = 2
		}
	}
	for _, id := range ids {
		stages[stage[id]] = append(stages[stage[id]], id)
	}
	return stages, err
}

// affectsAllTasks reports whether err indicates that further requests would fail too.
func (p pool) affectsAllTasks(ctx context.Context, err error) bool {
	return err != nil && (ctx.Err() != nil || p.conn.Err() != nil || ops.Transient(err) || errors.Is(err, ops.ErrNoServer))
}

func (p pool) cancel(ctx context.Context, id string) error {
	for try := 1; ; try++ {
		if moved, err := p.tryCancel(ctx, id); !moved || try == maxCancelAttempts {
			return err
		}
	}
}

// tryCancel finds a task's descriptor and marks the task as dead. moved is true if the descriptor was moved
// or deleted during the call, in which case the caller should try again.
func (p pool) tryCancel(ctx context.Context, id string) (moved bool, err error) {
	if err := p.conn.Sync(ctx, p.path); err != nil {
		return false, err
	}
	payload, _, err := p.conn.Get(ctx, p.subpath(tasksDir, id))
	if errors.Is(err, ops.ErrNoNode) {
		return false, errtext.New(ops.ErrNoNode, "task %q is not waiting or running", id)
	}
	if err != nil {
		return false, err
	}
	names, err := p.children(ctx, assignedDir)
	if err != nil {
		return false, err
	}
	list := []*taskEntry{{id: id}}
	for _, worker := range names {
		list = append(list, &taskEntry{id: id, worker: worker})
	}
	if list, err = p.readDescriptors(ctx, list); err != nil || len(list) == 0 {
		return err == nil, cmp.Or(err, ops.ErrNoNode)
	}
	e := list[0]
	e.desc.Why = "cancelled"
	_, err = p.commitResult(ctx, append(p.withdrawOps(e, ops.Any), p.markDeadOps(e, resultHeader{}, payload, nil)...))
	return errors.Is(err, ops.ErrNoNode), err
}
