package recipes

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Terms are rules for commands that run under a lock. They apply between clients that use them. Their state is
// in znodes next to the lock, with its name and a suffix.
type Terms struct {
	MinHold time.Duration // hold the lock at least that long, even if the command ends earlier
	MaxHold time.Duration // end the command after that time: Run fails with ErrHeldLong
	OncePer time.Duration // if a command has succeeded within this time, run nothing: Run fails with ErrDone
	Once    bool          // the same without a time limit
	Delay   time.Duration // if the last holder has lost the lock, wait that long for its unfinished writes
	History int           // keep that many runs, with their ends, in the znode PATH.history; at most 1000
	Asked   time.Time     // when the command was due, which selects its period of OncePer; zero is the time of the request for the lock
}

// ErrHeldLong means that Terms.MaxHold has ended the command. It matches ErrWaited.
var ErrHeldLong = errtext.New(ErrWaitTimeout, "the command took longer than the lock may be held")

// deletedBeforeStart is the error of a holder whose refused write has shown that its znode is gone. It may queue again.
func deletedBeforeStart(refusal error) error {
	return errtext.New(errors.Join(runner.ErrNoLease, lease.ErrDeleted, refusal), "%v: %v", runner.ErrNoLease, lease.ErrDeleted)
}

// heldSuffix names the znode beside a lock that exists while there is a holder, and after a holder has lost the
// lock.
const heldSuffix = ".held"

// Settle applies Terms.Delay: it waits if the last holder of any of the locks has lost it, and creates the znodes that
// tell the next holders whether this one has. [Held.Run] calls it.
func (h *Held) Settle(ctx context.Context) error {
	if h.terms.Delay == 0 {
		return nil
	}
	ctx, stop := h.whileHeld(ctx)
	defer stop()
	var lostAt []string
	for _, path := range h.paths {
		found, err := retry(ctx, func() (bool, error) { _, ok, err := h.c.Exists(ctx, path+heldSuffix); return ok, err })
		if err != nil {
			return causeOr(ctx, err)
		}
		if found {
			lostAt = append(lostAt, path)
		}
	}
	if len(lostAt) > 0 {
		if h.onMessage != nil {
			h.onMessage(fmt.Sprintf("the last holder of %s was lost: waiting %v for work it may have left under way", strings.Join(lostAt, " and "), h.terms.Delay))
		}
		if err := h.holdFor(ctx, h.terms.Delay); err != nil {
			return err
		}
	}
	for _, path := range h.paths {
		switch err := h.putIfHeld(ctx, path+heldSuffix, []byte(h.who)); {
		case errors.Is(err, ops.ErrFenced):
			return deletedBeforeStart(err)
		case err != nil:
			return causeOr(ctx, err)
		}
		h.markerNodes = append(h.markerNodes, path+heldSuffix)
	}
	return nil
}

// holdFor holds the lock for some time.
func (h *Held) holdFor(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-h.Lost():
		return fmt.Errorf("%w: %w", runner.ErrNoLease, h.Err())
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// siblingConn returns the session for a znode beside the lock, which gets the ACL of the lock's path.
func (h *Held) siblingConn(path string) *ops.Recipe { return h.c.Recipe(h.Path()).Beside(path) }

// putIfHeld sets or creates a znode if the lock is still held at that moment.
func (h *Held) putIfHeld(ctx context.Context, path string, data []byte) error {
	ctx = ops.Fence(ctx, h.Nodes()...)
	_, err := retry(ctx, func() (any, error) {
		_, err := h.c.Set(ctx, path, data, ops.Any)
		if errors.Is(err, ops.ErrNoNode) {
			_, err = h.siblingConn(path).Create(ctx, path, data, ops.CreateOptions{})
		}
		return nil, err
	})
	return err
}

// retry calls f, which must be idempotent, until a server has answered.
func retry[T any](ctx context.Context, f func() (T, error)) (v T, err error) {
	err = ops.Retry(ctx, func(err error) bool { return reread.ShouldRetry(ctx, err) }, func() (err error) {
		v, err = f()
		return err
	})
	return v, err
}
