package simtest_test

import (
	"context"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// ClickHouse Keeper can be silent for five seconds while its leader changes. Leaving it would end the session.
func TestDefaultSessionsOutlastAShortSilence(t *testing.T) {
	const silence = 7500 * time.Millisecond

	sim.RunWithOwnFaults(t, func(ctx context.Context, w *sim.World) {
		w.Must(barrier.Close(ctx, w.Operator, "/gate"))
		start := func(name string, after time.Duration, f func(context.Context, *ops.Conn) error) *sim.Process {
			return w.StartClient(name, after, func(ctx context.Context, p *sim.Process) {
				c, err := ops.Dial(ctx, ops.Config{Servers: []string{p.Addr()}})
				if err == nil {
					err = f(ctx, c)
					_ = c.Close()
				}
				allowErrors(w, p, err)
			})
		}

		holdLock := func(ctx context.Context, c *ops.Conn) error {
			held, err := recipes.Acquire(ctx, c, "/l", recipes.LockOptions{})
			if err != nil {
				return err
			}

			await.Sleep(ctx, 30*time.Second)
			if err := held.Err(); err != nil {
				return err
			}
			return held.Release(ctx)
		}
		all := []*sim.Process{
			start("holder", 0, holdLock),
			start("waiter", time.Second, holdLock),
			start("idle", 0, func(ctx context.Context, c *ops.Conn) error { return barrier.Pass(ctx, c, "/gate", false) }),
		}

		await.Sleep(ctx, 10*time.Second+w.Duration(5*time.Second))
		for _, p := range all {
			p.Stall(silence)
		}
		await.Sleep(ctx, 2*silence)
		w.Must(barrier.Open(ctx, w.Operator, "/gate"))
	})
}
