package pool

import (
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// commandRun is what an attempt contributes to the result of a canceled task.
type commandRun struct {
	output []byte
	cut    int64 // number of bytes discarded before output
	took   time.Duration
}

// recordCancelled logs that a task was canceled during an attempt, and adds the attempt's output and duration to the
// task's result. The output is never logged, because it may hold secrets.
func (w *worker) recordCancelled(ctx context.Context, a *finishedAttempt) {
	if a.run == nil {
		return
	}
	w.notify("task %s was cancelled, and its command has exited", a.job.Task)

	// The output is worth storing even if the worker is being stopped.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), w.conn.SessionTimeout())
	defer cancel()

	// Retrying is safe, because each try first reads the result.
	err := ops.Retry(ctx, isOutcomeUnknown, func() error { return w.completeCancelledResult(ctx, a) })
	if err != nil {
		w.notify("cannot add the output of task %s to its result: %v", a.job.Task, err)
	}
}

// completeCancelledResult adds an attempt's output and duration to the result that [Cancel] has stored. It does
// nothing if that result is gone, is complete, or belongs to another submission with the same ID.
func (w *worker) completeCancelledResult(ctx context.Context, a *finishedAttempt) error {
	node := w.subpath(deadDir, a.job.Task)
	list, err := w.readResults(ctx, []string{node})
	if err != nil {
		return err
	}

	r := list[0]
	isSameAttempt := r.desc.Since == a.job.entry.desc.Since && r.Worker == recipelayout.WorkerName(w.name)
	if r.Why != reasonCancelled || r.Took != 0 || !isSameAttempt {
		return nil
	}

	end := resultHeader{Order: r.desc, Worker: w.name, Took: a.run.took, Cut: a.run.cut}
	_, err = w.conn.Set(ctx, node, end.encode(r.Payload, a.run.output), 0)
	if errors.Is(err, ops.ErrNoNode) || errors.Is(err, ops.ErrBadVersion) {
		return nil
	}
	return err
}
