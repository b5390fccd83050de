package simtest_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
)

var waiters = map[string]func(context.Context, *ops.Conn) error{
	"lock": func(ctx context.Context, c *ops.Conn) error {
		_, err := recipes.Acquire(ctx, c, "/w", recipes.LockOptions{})
		return err
	},
	"semaphore": func(ctx context.Context, c *ops.Conn) error {
		_, err := recipes.AcquirePermit(ctx, c, "/w", 1, recipes.LockOptions{})
		return err
	},
	"barrier": func(ctx context.Context, c *ops.Conn) error {
		_, err := barrier.Enter(ctx, c, "/w", 3)
		return err
	},
}

// Only a marked session steps aside if the servers keep refusing its login.
func TestEveryWaiterMarksItsSessionAsBlocking(t *testing.T) {
	t.Parallel()
	for name, wait := range waiters {
		t.Run(name, func(t *testing.T) {
			withOneSession(t, 0, func(ctx context.Context, w *sim.World, _ *sim.Process, c *ops.Conn) {
				for _, conn := range []*ops.Conn{w.Operator, c} {
					go wait(ctx, conn) // returns at the end of the run
					await.Sleep(ctx, 2*time.Second)
				}
				if !session.IsBlocking(c) {
					w.Failf("IsBlocking() = false for the session of a waiter, want true")
				}
			})
		})
	}
}

// The wait ends before the waiter's next read could reveal the fault.
func TestWaitThatTimesOutRightAfterLockoutReportsTheDenial(t *testing.T) {
	withOneSession(t, 0, func(ctx context.Context, w *sim.World, _ *sim.Process, c *ops.Conn) {
		w.Must(waiters["lock"](ctx, w.Operator))
		w.Schedule(400*time.Millisecond, func(ctx context.Context) { w.AllowOnly(ctx, "/w") })
		_, err := recipes.Acquire(session.OwnedByProgram(ctx), c, "/w", recipes.LockOptions{Wait: 410 * time.Millisecond})
		if !errors.Is(err, ops.ErrNoAuth) {
			w.Failf("Acquire() = %v, want ErrNoAuth", err)
		}
	})
}
