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
	// releaseTimeout is how long to wait for the servers to release a lock.
	releaseTimeout = leasetime.MaxStall + leasetime.FailoverTime
	// lostReleaseTimeout replaces releaseTimeout if the lock is already lost.
	lostReleaseTimeout = time.Second
	// noticeDelay is how long a cleanup may take before the user is notified.
	noticeDelay = time.Second
)

// releaseAfterRun releases the lock after a command has run. It waits only briefly for unresponsive servers,
// since session expiry releases the lock too. If it finds that the lock was already lost, it returns the
// reason.
func (h *Held) releaseAfterRun(ctx context.Context, o runner.Outcome) (lost error) {
	limit := releaseTimeout
	if o.Lost && !errors.Is(o.LostErr, lease.ErrDeleted) {
		limit = lostReleaseTimeout
	}

	deleteOnce := h.deleteOnce
	var listed [][]string
	if len(h.pathsToRecheck) > 0 {
		deleteOnce = func(ctx context.Context, nodes []string) (err error) {
			_, listed, err = h.conn.MultiThenChildren(ctx, deleteOps(nodes), h.pathsToRecheck...)
			return err
		}
	}

	err := h.withCleanupTimeout(ctx, min(limit, h.conn.SessionTimeout()), "release "+h.Path(), func(ctx context.Context) (err error) {
		lost, err = h.release(ctx, deleteOnce)
		return err
	})
	if err != nil {
		_ = h.conn.Close() // the session expires even if this fails
	}

	h.warnIncompatibleClients(listed)
	return lost
}

// withCleanupTimeout calls f with a timeout, even if ctx is already done. If f is slow, it notifies the user
// with a message that contains action, such as "release /locks/a".
func (h *Held) withCleanupTimeout(ctx context.Context, limit time.Duration, action string, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()

	done := make(chan error, 1)
	go func() { done <- f(ctx) }() // exits when ctx is done; awaited below

	noticeTimer := time.NewTimer(noticeDelay)
	defer noticeTimer.Stop()
	select {
	case err := <-done:
		return err
	case <-noticeTimer.C:
	}

	if h.onMessage == nil || limit <= noticeDelay {
		return <-done
	}
	notified := make(chan struct{})
	go func() { // exits when onMessage returns, which may block on a full pipe
		defer close(notified)
		h.onMessage(fmt.Sprintf("still trying to %s, for up to %v: the servers have not acknowledged it yet", action, limit))
	}()

	err := <-done
	select {
	case <-notified:
	case <-ctx.Done():
	}
	return err
}

// contextWhileHeld returns a context that is canceled with cause [runner.ErrNoLease] when the lock is lost.
func (h *Held) contextWhileHeld(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	return h.Context(ctx), cancel
}

// preferContextCause returns the cause of ctx if ctx is done and err is not ErrNoNode. Otherwise it returns err.
func preferContextCause(ctx context.Context, err error) error {
	if ctx.Err() != nil && !errors.Is(err, ops.ErrNoNode) {
		return context.Cause(ctx)
	}
	return err
}
