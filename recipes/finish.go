package recipes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

const (
	releaseTime     = leasetime.Stall + leasetime.ServerChange // how long to wait for servers to release a lock
	lostReleaseTime = time.Second                              // the same for a lock that is lost
	quietTime       = time.Second                              // delay before the user is told about the wait
)

// giveBack releases the lock after a command. It waits only briefly for servers that do not answer, since the
// end of the session releases the lock too. It returns the reason if it finds that the lock was lost.
func (h *Held) giveBack(ctx context.Context, o runner.Outcome) (lost error) {
	limit := releaseTime
	if o.Lost && !errors.Is(o.LostErr, lease.ErrDeleted) {
		limit = lostReleaseTime
	}
	deleteOnce := h.deleteOnce
	var listed [][]string
	if len(h.listAtRelease) > 0 {
		deleteOnce = func(ctx context.Context, nodes []string) (err error) {
			_, listed, err = h.c.MultiThenChildren(ctx, deleteOps(nodes), h.listAtRelease...)
			return err
		}
	}
	err := h.withCleanupTimeout(ctx, min(limit, h.c.SessionTimeout()), "release "+h.Path(), func(ctx context.Context) (err error) {
		lost, err = h.release(ctx, deleteOnce)
		return err
	})
	if err != nil {
		_ = h.c.Close() // the session expires even if this fails
	}
	h.warnOfNewcomers(listed)
	return lost
}

// withCleanupTimeout calls f with a time limit, even if ctx has ended. It tells the user if that takes long.
func (h *Held) withCleanupTimeout(ctx context.Context, limit time.Duration, what string, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- f(ctx) }() // ends with ctx; waited for below
	quiet := time.NewTimer(quietTime)
	defer quiet.Stop()
	select {
	case err := <-done:
		return err
	case <-quiet.C:
	}
	if h.onMessage == nil || limit <= quietTime {
		return <-done
	}
	notified := make(chan struct{})
	go func() { // ends when tell returns, which may block on a full pipe
		defer close(notified)
		h.onMessage(fmt.Sprintf("still trying to %s, for up to %v: the servers have not acknowledged it yet", what, limit))
	}()
	err := <-done
	select {
	case <-notified:
	case <-ctx.Done():
	}
	return err
}

// whileHeld returns a context that ends when the lock is lost, with the cause [runner.ErrNoLease].
func (h *Held) whileHeld(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	return h.Context(ctx), cancel
}

// causeOr returns the cause of ctx if it has ended, otherwise err.
func causeOr(ctx context.Context, err error) error {
	if ctx.Err() != nil && !errors.Is(err, ops.ErrNoNode) {
		return context.Cause(ctx)
	}
	return err
}
