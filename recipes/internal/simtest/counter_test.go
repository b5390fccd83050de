package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/counter"
	sim "github.com/zooctl/zooctl/recipes/internal/simtest"
)

// mayLock calls f, under the lock of a path unless that is "".
func mayLock(ctx context.Context, c *ops.Conn, path string, f func() error) error {
	if path == "" {
		return f()
	}
	held, err := recipes.Acquire(ctx, c, path, recipes.LockOptions{})
	if err != nil {
		return err
	}
	return errors.Join(f(), release(ctx, held))
}

// lockAround returns no path, that of the counter, or one below it. A lock makes the counter's znode a container.
func lockAround(w *sim.World, path string) string {
	return []string{"", path, path + "/lock"}[w.Rand.IntN(3)]
}

func TestCounterHasEveryAdditionOnce(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		lock := lockAround(w, "/total")
		var sure, unknown int64 // each addition has two bits of its own, so one that is applied twice shows
		for i := range w.Between(2, 4) {
			w.StartClient(fmt.Sprint("client", i), w.Duration(time.Second), func(ctx context.Context, p *sim.Process) {
				for j := range 3 {
					await.Sleep(ctx, p.Duration(4*time.Second))
					bit := int64(1) << (2 * (3*i + j))
					_ = p.WithSession(ctx, func(c *ops.Conn) error { // the sum is checked below
						return mayLock(ctx, c, lock, func() error {
							_, err := counter.New(c, "/total", counter.Text).Add(ctx, bit)
							w.WithCheckLock(func() {
								if err == nil {
									sure |= bit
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
		if sum, err := counter.New(w.Operator, "/total", counter.Text).Get(ctx); sum&^unknown != sure {
			w.Failf("the counter is %b (%v), after the additions %b and perhaps %b", sum, err, sure, unknown)
		}
	})
}

func TestNoNumberIsGivenTwice(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		lock, given := lockAround(w, "/build"), map[uint32]string{}
		for i := range w.Between(2, 4) {
			w.StartClient(fmt.Sprint("client", i), 0, func(ctx context.Context, p *sim.Process) {
				for range 3 {
					await.Sleep(ctx, p.Duration(6*time.Second))
					_ = p.WithSession(ctx, func(c *ops.Conn) error { // a failure only skips a number
						return mayLock(ctx, c, lock, func() error {
							counting := ctx
							if lock == "" {
								counting = mayDispose(ctx, p)
							}
							n, err := counter.Next(counting, c, "/build")
							if err != nil {
								return err
							}
							w.WithCheckLock(func() {
								if given[n] != "" {
									w.Failf("%s and %s have got the number %d", given[n], p.Name, n)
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
