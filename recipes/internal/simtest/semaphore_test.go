package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

func TestSemaphoreHasNoMoreHoldersThanPermits(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		permits, working := w.Between(1, 3), holders{}
		for i := range permits + w.Between(1, 3) {
			w.StartClient(fmt.Sprint("client", i), w.Duration(3*time.Second), func(ctx context.Context, p *sim.Process) {
				allowErrors(w, p, p.RetryOnExpiry(ctx, func(c *ops.Conn) error {
					held, err := recipes.AcquirePermit(ctx, c, "/s", permits, recipes.LockOptions{})
					if err != nil {
						return err
					}

					h := &holder{name: p.Name, conn: c}
					w.WithCheckLock(func() {
						if others := working.conflicting(w, h); len(others) >= permits {
							w.Failf("%v holds a permit together with %v, want at most %v holders", p.Name, others, permits)
						}
						working[h] = true
					})

					workWhileHeld(ctx, held, p.Duration(5*time.Second))
					w.WithCheckLock(func() { delete(working, h) })
					_ = release(ctx, held) // if the release fails, closing the session deletes the ephemeral znodes
					return nil
				}))
			})
		}
	})
}

func TestWaitingClientDoesNotUndoReductionOfSemaphoreLimit(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		for _, id := range []string{"a", "b"} {
			_, err := recipes.TakePermit(ctx, w.Operator, "/s", id, 2, recipes.LockOptions{})
			w.Must(err)
		}

		w.StartService("waiter", 0, func(ctx context.Context, p *sim.Process) {
			request := recipes.PermitRequest{Permits: 2}
			_ = p.RetryOnExpiry(ctx, func(c *ops.Conn) error { // blocks until the simulation finishes
				_, err := request.Acquire(ctx, c, "/s", recipes.LockOptions{})
				return err
			})
		})
		w.Eventually(func() string {
			if _, _, waiters, _ := recipes.Permits(ctx, w.Operator, "/s"); len(waiters) == 0 {
				return "the waiter does not queue"
			}
			return ""
		})

		_, err := w.Operator.Set(ctx, "/s", []byte("1"), ops.Any)
		w.Must(err)
		w.Logf("the operator lowers the number to 1")

		w.AwaitFaultsOver()
		if n, _, _, _ := recipes.Permits(ctx, w.Operator, "/s"); n != 1 {
			w.Failf("Permits() = %v after the limit was lowered, want 1", n)
		}
	})
}

func TestClientHoldsSemaphorePermitIfAndOnlyIfTakePermitSucceeded(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		permits, answers := w.Between(1, 3), map[string]error{}
		for i := range permits + 1 {
			w.StartClient(fmt.Sprint("host", i), w.Duration(5*time.Second), func(ctx context.Context, p *sim.Process) {
				ctx, cancel := context.WithTimeoutCause(ctx, time.Second+p.Duration(10*time.Second), recipes.ErrWaitTimeout)
				defer cancel()
				err := p.RetryOnExpiry(ctx, func(c *ops.Conn) error {
					_, err := recipes.TakePermit(ctx, c, "/s", p.Name, permits, recipes.LockOptions{})
					return err
				})
				w.WithCheckLock(func() { answers[p.Name] = err })
			})
		}

		w.Wait()
		w.AwaitFaultsOver()

		taken := map[string]bool{}
		queue, err := recipes.Contenders(ctx, w.Operator, "/s/leases")
		w.Must(err)
		for _, q := range queue {
			taken[q.Who] = strings.Contains(q.Node, "taken-")
		}

		if len(queue) > permits {
			w.Failf("%v permits are held, want at most %v", len(queue), permits)
		}
		for id, err := range answers {
			if taken[id] != (err == nil) && !errors.Is(err, ops.ErrOutcomeUnknown) {
				w.Failf("%v: permit held = %v after TakePermit returned %v, want a permit exactly if it succeeded", id, taken[id], err)
			}
		}
	})
}

func TestWaiterObeysLoweredSemaphoreLimit(t *testing.T) {
	withOneSession(t, 0, func(ctx context.Context, w *sim.World, _ *sim.Process, c *ops.Conn) {
		createZnodes(ctx, w, []byte("2"), "/s", "/s/leases/a-lease-0000000000", "/s/leases/b-lease-0000000001")

		w.Schedule(2*time.Second, func(ctx context.Context) {
			_, err := w.Operator.Set(ctx, "/s", []byte("1"), ops.Any)
			w.Must(err)
		})
		w.Schedule(3*time.Second, func(ctx context.Context) { removeTree(ctx, w, "/s/leases/a-lease-0000000000") })

		request := recipes.PermitRequest{Permits: 2}
		for attempt := range 2 {
			if _, err := request.Acquire(ctx, c, "/s", recipes.LockOptions{Wait: 8 * time.Second}); !errors.Is(err, recipes.ErrWaitTimeout) {
				w.Failf("attempt %d: Acquire() = %v while the only permit is held, want ErrWaitTimeout", attempt, err)
			}
		}
	})
}
