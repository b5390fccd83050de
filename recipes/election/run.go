package election

import (
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
)

// Run joins the election at path under the name id, waits until it is the leader, and calls work once. It releases
// the leadership after work has returned. If the servers deny that, it closes c.
//
// The context passed to work is canceled when ctx is done, when leadership is lost, and when [Resign] asks the
// leader to step down. work must then return promptly, because after a loss the next leader does not wait for it.
// Writes with that context are fenced, so the servers never apply them after a loss; see [ops.Fence]. fence is the
// fencing token for writes to other systems; see [recipes.Held.Fence].
//
// Run returns the errors of [recipes.Acquire], work and [recipes.Held.Release]. If the context was canceled before
// work returned, the error also matches the cause: [ErrResign], [runner.ErrNoLease] or the cause of ctx. work may
// return context.Canceled for any of these, so check ctx.Err to recognize a shutdown.
//
// To campaign again, call Run again. If c.Err is not nil, the session has ended, and Run needs a new connection.
func Run(ctx context.Context, c *ops.Conn, path, id string, work func(ctx context.Context, fence int64) error) (err error) {
	held, err := recipes.Acquire(ctx, c, path, recipes.LockOptions{Kind: recipes.Latch, Data: []byte(id)})
	if err != nil {
		return err
	}

	term, endTerm := Term(held.Context(ctx), c, held.Node())
	defer func() {
		endTerm()
		// term is canceled, so Release waits only briefly for unreachable servers and continues in the background.
		releaseErr := held.Release(term)
		if releaseErr != nil {
			err = errors.Join(err, releaseErr)
		}

		// The caller cannot repeat the release, and the znode would block every other candidate.
		if errors.Is(releaseErr, ops.ErrNoAuth) && !errors.Is(held.Err(), lease.ErrDeleted) {
			_ = c.Close() // the session expires even if this fails
		}
	}()

	err = work(ops.Fence(term, held.Node()), held.Fence())
	switch cause := context.Cause(term); {
	case cause == nil || errors.Is(err, cause):
		return err
	case err == nil:
		return cause
	default:
		return fmt.Errorf("%w: %w", cause, err)
	}
}
