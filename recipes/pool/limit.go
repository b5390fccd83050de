package pool

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/recipes/internal/job"
)

// errLimit is the cause with which the context of WorkerOptions.Do expires.
var errLimit = errtext.New(context.DeadlineExceeded, "%v", context.DeadlineExceeded)

// doCall connects one call of WorkerOptions.Do to the function from [Command], if Do uses that. A command must
// apply the timeout itself, because waiting for a process or for the reader of its output does not count.
type doCall struct {
	task    context.Context // the context of Do, without the timeout
	limit   time.Duration
	backlog *job.Backlog

	commands   atomic.Int32 // number of commands; only the first applies the timeout itself
	notStarted atomic.Bool
	cutShort   atomic.Bool // see runner.Outcome.CutShort
}

type doCallKey struct{}

// callDo calls WorkerOptions.Do with a slot number and the per-task timeout. A failure after the timeout is
// reported as a timeout. started is false if the lease or the health check did not allow the task's command to start.
func (w *worker) callDo(ctx context.Context, j Job) (e Ending, verdict job.Verdict, started bool) {
	// A check may have failed while slow servers marked the task as started.
	if w.assignments.isPaused() {
		return Ending{}, job.Cancelled, false
	}

	call := &doCall{task: ctx, limit: w.Limit, backlog: &w.slots.Backlog}
	ctx, cancel := await.WithOptionalTimeout(context.WithValue(ctx, doCallKey{}, call), w.Limit, errLimit)
	defer cancel()

	slot, release := w.slots.Acquire()
	defer release()
	j.Slot = slot

	e = w.Do(ctx, j)
	if ctx.Err() != nil && e.Code != 0 && call.commands.Load() != 1 {
		timedOut := job.TimedOut(w.Limit)
		e.Code, e.Why = timedOut.Code, timedOut.Why
	}

	verdict = job.VerdictOf(e.Code)
	if verdict == job.Failed && call.cutShort.Load() {
		verdict = job.BadInput
	}
	return e, verdict, e.Code == 0 || !call.notStarted.Load()
}

// runAttempt runs try. If ctx comes from callDo, the timeout of ctx becomes the timeout of try.
func runAttempt(ctx context.Context, try job.Attempt) job.Result {
	call, ok := ctx.Value(doCallKey{}).(*doCall)
	// Several commands in one call share the timeout.
	if !ok || (ctx.Err() != nil && call.commands.Load() == 0) || call.commands.Add(1) > 1 {
		return try.Run(ctx)
	}

	unlimited, cancel := context.WithCancelCause(call.task)
	defer cancel(nil)
	defer context.AfterFunc(ctx, func() { // a function that wraps Command may cancel ctx for its own reasons
		if cause := context.Cause(ctx); !errors.Is(cause, errLimit) {
			cancel(cause)
		}
	})()

	try.Limit, try.Backlog = call.limit, call.backlog
	r := try.Run(unlimited)
	call.notStarted.Store(r.NoStart)
	call.cutShort.Store(r.CutShort)
	return r
}
