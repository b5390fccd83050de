package barrier

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/container"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// Close closes the gate at path. A gate is a barrier that blocks processes while its znode exists, so Close
// creates the znode and any missing parents. It does nothing if the gate is already closed. It fails with
// [ErrOther] if a lock is in use at path.
func Close(ctx context.Context, c *ops.Conn, path string) error {
	for {
		_, err := c.Recipe(path).Create(ctx, path, nil, ops.CreateOptions{Parents: true})
		if reread.ShouldRetry(ctx, err) {
			continue // safe to retry, because closing a gate is idempotent
		}
		if !errors.Is(err, ops.ErrNodeExists) {
			return err
		}

		locks, err := container.IsLock(ctx, c, path)
		switch {
		case locks:
			return pathConflictError(path, "the path is in use by a lock, so it cannot also be used for a barrier; use another path")
		case !errors.Is(err, ops.ErrNoNode) && !reread.ShouldRetry(ctx, err):
			return err
		}
	}
}

// MayOpenByItself reports whether the gate at path may be a container znode left over from a lock. The
// servers would delete such a znode, which opens the gate. The result is a heuristic, because servers do not
// reveal which znodes are containers. A placeholder child would prevent the deletion, but other libraries
// could then no longer open the gate.
func MayOpenByItself(ctx context.Context, c *ops.Conn, path string) (bool, error) {
	if vanishes, err := container.MayBeContainer(ctx, c, path); !vanishes {
		return false, err
	}
	data, _, err := c.Get(ctx, path)
	// Meeting data marks a cyclic barrier (see Meeting), whose znode is persistent and not a container.
	_, _, isMeeting := recipelayout.ParseMeeting(data)
	return err == nil && !isMeeting, err
}

// Open opens the gate at path, so that all waiting processes pass. If the gate is open already, it
// does nothing.
func Open(ctx context.Context, c *ops.Conn, path string) error {
	for {
		_, err := c.Remove(ctx, path, ops.RemoveOptions{NoPreserveRoot: true})
		if reread.ShouldRetry(ctx, err) {
			continue
		}
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return err
		}
		deleteGapRecord(ctx, c, path)
		return nil
	}
}

// Pass blocks until the gate at path is open. If try is set, it fails with [recipes.ErrBusy] instead of
// blocking.
func Pass(ctx context.Context, c *ops.Conn, path string, try bool) error {
	return (&Waiter{Path: path}).PassGate(ctx, c, try, nil)
}

// PassGate is like [Pass], but also returns if the gate has been open at any time since the first call on w.
// If the path belongs to a [Meeting] instead of a gate, it passes one explanation to onMessage, which may be nil.
func (w *Waiter) PassGate(ctx context.Context, c *ops.Conn, try bool, onMessage func(line string)) error {
	// Sync first, because a lagging server could show a closed gate as open.
	if err := syncWithRetry(ctx, c, w.Path); err != nil {
		return err
	}

	wasDeleted := false
	return reread.Until(ctx, try, func(ctx context.Context, last ops.Event) (bool, <-chan ops.Event, error) {
		wasDeleted = wasDeleted || last.Type == "deleted"
		if wasDeleted {
			err := w.rollback.Check(ctx, c)
			return err == nil, nil, err // the gate was open, even if it is closed again
		}

		// Unlike exists, getData leaves no watch on a missing znode.
		data, stat, change, err := c.GetW(ctx, w.Path)
		missing := errors.Is(err, ops.ErrNoNode)
		if err == nil || missing {
			err = w.rollback.Check(ctx, c)
		}
		if err != nil || missing {
			return err == nil, nil, err
		}

		if n, _, isMeeting := recipelayout.ParseMeeting(data); isMeeting && w.czxid == 0 && onMessage != nil {
			onMessage(fmt.Sprintf("%s is a counting barrier that processes enter in groups of %d, but this wait ends only when the znode is deleted", w.Path, n))
		}

		w.rollback.Observe(w.Path, stat.Pzxid)
		return w.wasRecreated(stat), change, nil // a recreated znode means that the gate was open in between
	})
}

// syncWithRetry blocks until the connected server has applied all earlier writes. It retries while no server
// is reachable.
func syncWithRetry(ctx context.Context, c *ops.Conn, path string) error {
	err := c.Sync(ctx, path)
	for reread.ShouldRetry(ctx, err) {
		err = c.Sync(ctx, path)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
