package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	sim "github.com/zooctl/zooctl/recipes/internal/simtest"
)

func TestSemaphoreHasNoMoreHoldersThanPermits(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		permits, working := w.Between(1, 3), holders{}
		for i := range permits + w.Between(1, 3) {
			w.StartClient(fmt.Sprint("client", i), w.Duration(3*time.Second), func(ctx context.Context, p *sim.Process) {
				expect(w, p, p.RetryOnExpiry(ctx, func(c *ops.Conn) error {
					held, err := recipes.AcquirePermit(ctx, c, "/s", permits, recipes.LockOptions{})
					if err != nil {
						return err
					}
					h := &holder{name: p.Name, conn: c}
					w.WithCheckLock(func() {
						if rivals := working.rivals(w, h); len(rivals) >= permits {
							w.Failf("%s has one of %d permits beside %v", p.Name, permits, rivals)
						}
						working[h] = true
					})
					work(ctx, held, p.Duration(5*time.Second))
					w.WithCheckLock(func() { delete(working, h) })
					_ = release(ctx, held) // the end of the session releases it, too
					return nil
				}))
			})
		}
	})
}

func TestSemaphoreKeepsTheLatestNumberOfPermits(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		for _, id := range []string{"a", "b"} {
			_, err := recipes.TakePermit(ctx, w.Operator, "/s", id, 2, recipes.LockOptions{})
			w.Must(err)
		}
		w.StartService("waiter", 0, func(ctx context.Context, p *sim.Process) {
			request := recipes.PermitRequest{Permits: 2}
			_ = p.RetryOnExpiry(ctx, func(c *ops.Conn) error { // it waits until the end of the run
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
			w.Failf("the number of permits was lowered to 1, and is %d again", n)
		}
	})
}

func TestTakenPermitIsHeldExactlyIfTakeSaysSo(t *testing.T) {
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
			w.Failf("%d of %d permits are taken", len(queue), permits)
		}
		for id, err := range answers {
			if taken[id] != (err == nil) && !errors.Is(err, ops.ErrOutcomeUnknown) {
				w.Failf("%s has a permit: %v; but take has returned: %v", id, taken[id], err)
			}
		}
	})
}
