package pool

import (
	"context"
	"errors"
	"sync"

	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/container"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/internal/lockout"
)

// stepAsideIfLockedOut handles a worker that has lost its permissions on the pool. Such a worker can do no work, but
// its ephemeral znodes keep it in the pool. stepAsideIfLockedOut therefore makes Work give up the session, which
// removes those znodes.
//
// It is called repeatedly once access has been denied for a session timeout, and does nothing until the running tasks
// have finished. parents names further directories that the worker must be able to change.
//
// A single unreadable task does not count, because it would drive every worker out of the pool in turn.
func (w *worker) stepAsideIfLockedOut(ctx context.Context, denial error, parents ...string) {
	access := lockout.Access{Read: []string{w.path, w.subpath(tasksDir), w.subpath(assignedDir, w.name)}}
	for _, dir := range append(parents, workersDir, assignedDir) {
		access.Parents = append(access.Parents, w.subpath(dir))
	}
	if !session.IsOwnedByProgram(ctx) || len(w.assignments.list()) > 0 || !errors.Is(access.Check(ctx, w.conn.Conn), ops.ErrNoAuth) {
		return
	}

	var awaited []string
	if task := w.awaitedTask.Load(); task != nil {
		awaited = append(awaited, *task)
	}
	w.beginDrain(access.StepAside(denial, awaited...))
}

// awaitProcesses blocks a worker that has left the pool at the process limit, and reports whether it should
// rejoin. The worker stays in the dispatcher election, because no other worker may be allowed to lead.
func (w *worker) awaitProcesses(ctx context.Context) (rejoin bool, err error) {
	waiting, stop := context.WithCancelCause(ctx)
	var helpers sync.WaitGroup
	defer helpers.Wait()
	defer stop(nil)

	w.beginDrain = stop
	w.assignments.reconcile(nil)
	helpers.Go(func() { // both helpers exit when waiting is canceled
		job.StopOnSessionLoss(waiting, w.conn.Conn, func(why error) { stop(sessionLostError(why)) })
	})
	if !w.NeverLead {
		helpers.Go(func() { w.campaign(waiting) })
	}

	rejoin = job.AwaitProcesses(waiting, w.Drain, func(ctx context.Context) bool {
		if !w.UntilEmpty {
			return false
		}
		tasks, err := container.Stats(ctx, w.conn.Conn, w.subpath(tasksDir))
		return err == nil && tasks[0].NumChildren == 0
	})
	if ctx.Err() != nil {
		return false, nil
	}
	return rejoin, context.Cause(waiting)
}
