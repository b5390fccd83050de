package pool

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/job"
)

// pauseForOutput stores the result of last, which may be nil, and waits until the worker's blocked output is
// printed. The worker advertises no slots meanwhile, so the dispatcher moves its unstarted tasks elsewhere.
func (w *worker) pauseForOutput(ctx context.Context, last *finishedAttempt) error {
	published := w.publishSlots(ctx) // first, so that a failed task is not assigned to this worker again
	if _, err := w.finishAndStart(ctx, last, nil); err != nil || published != nil {
		return cmp.Or(err, published)
	}
	if last != nil {
		w.notify(job.BlockedMessage)
	}
	if err := w.slots.Backlog.Wait(ctx); err != nil {
		return err
	}
	return w.publishSlots(ctx)
}

// publishSlots stores the number of tasks that the worker can run now.
func (w *worker) publishSlots(ctx context.Context) error {
	err := ops.Retry(ctx, ops.Unanswered, func() error { // safe to retry: the update is idempotent
		return w.updateProfile(ctx, w.name, func(p *workerProfile) { p.Slots = w.usableSlots() })
	})
	if errors.Is(err, ops.ErrNoNode) {
		return errWorkerRemoved
	}
	return cmp.Or(context.Cause(ctx), err)
}

// putBack undoes the call to next that returned j, unless the task was taken from the worker. j may be nil.
func (s *assignmentSet) putBack(j *assignment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if j != nil && s.byID[j.Task] == j {
		s.pending = slices.Insert(s.pending, 0, j)
	}
}
