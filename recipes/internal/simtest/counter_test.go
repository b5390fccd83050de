package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/counter"
)

// withOptionalLock calls f while holding the lock at path. If path is empty, it calls f without a lock.
func withOptionalLock(ctx context.Context, c *ops.Conn, path string, f func() error) error {
	if path == "" {
		return f()
	}
	held, err := recipes.Acquire(ctx, c, path, recipes.LockOptions{})
	if err != nil {
		return err
	}
	return errors.Join(f(), release(ctx, held))
}

// randomLockPath returns "" (no lock), the counter's path, or a child of that path. Locking the counter's path or
// its child creates the counter's znode as a container, which ZooKeeper may delete once it has no children.
func randomLockPath(w *sim.World, path string) string {
	return []string{"", path, path + "/lock"}[w.Rand.IntN(3)]
}

func TestCounterAppliesEachAdditionOnce(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		lock := randomLockPath(w, "/total")
		var confirmed, unknown int64 // each addition has its own pair of bits, so a duplicate is visible in the sum

		for i := range w.Between(2, 4) {
			w.StartClient(fmt.Sprint("client", i), w.Duration(time.Second), func(ctx context.Context, p *sim.Process) {
				for j := range 3 {
					await.Sleep(ctx, p.Duration(4*time.Second))
					bit := int64(1) << (2 * (3*i + j))
					_ = p.WithSession(ctx, func(c *ops.Conn) error { // ignore the error, because the test verifies the counter's final value
						return withOptionalLock(ctx, c, lock, func() error {
							_, err := counter.New(c, "/total", counter.Text).Add(ctx, bit)
							w.WithCheckLock(func() {
								if err == nil {
									confirmed |= bit
								} else if errors.Is(err, ops.ErrOutcomeUnknown) {
									unknown |= bit
								}
							})
							return err
						})
					})
				}
			})
		}

		w.Wait()
		w.AwaitFaultsOver()
		if sum, err := counter.New(w.Operator, "/total", counter.Text).Get(ctx); sum&^unknown != confirmed {
			w.Failf("counter = %b (error %v), want the confirmed additions %b plus any of the unknown ones %b", sum, err, confirmed, unknown)
		}
	})
}

func TestCounterNextNeverRepeatsANumber(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		lock, given := randomLockPath(w, "/build"), map[uint32]string{}

		for i := range w.Between(2, 4) {
			w.StartClient(fmt.Sprint("client", i), 0, func(ctx context.Context, p *sim.Process) {
				for range 3 {
					await.Sleep(ctx, p.Duration(6*time.Second))
					_ = p.WithSession(ctx, func(c *ops.Conn) error { // ignore the error, because a failed call can skip a number but cannot repeat one
						return withOptionalLock(ctx, c, lock, func() error {
							counting := ctx
							if lock == "" {
								counting = maybeOneShot(ctx, p)
							}
							n, err := counter.Next(counting, c, "/build")
							if err != nil {
								return err
							}

							w.WithCheckLock(func() {
								if given[n] != "" {
									w.Failf("Next returned %v to both %v and %v, want unique numbers", n, given[n], p.Name)
								}
								given[n] = p.Name
							})
							return nil
						})
					})
				}
			})
		}
	})
}
