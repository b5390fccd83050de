package simtest_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// maybeOneShot randomly returns either ctx or a derived context that makes an operation continue on a new session
// after a session expiry. Short-lived zooctl commands use such a context.
func maybeOneShot(ctx context.Context, p *sim.Process) context.Context {
	if p.Chance(0.5) {
		return ctx
	}
	return oneShot(ctx)
}

func oneShot(ctx context.Context) context.Context {
	return session.OneShot(session.OwnedByProgram(ctx))
}

func TestSuccessfulPopDeletesItsItemExactlyOnce(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		l := newDeliveryLog(w)
		w.Must(l.push(ctx, w.Operator, queue.PushOptions{}, "a", "b", "c", "d", "e", "f"))

		deleted := map[string]bool{} // paths of the items whose pop reported success
		for i := range w.Between(2, 4) {
			w.StartClient(fmt.Sprint("popper", i), 0, func(ctx context.Context, p *sim.Process) {
				for range 3 {
					await.Sleep(ctx, p.Duration(5*time.Second))
					popped := ""
					err := p.WithSession(ctx, func(c *ops.Conn) error {
						k := openQueue(w, c).NewConsumer()
						item, err := k.TryNext(ctx)
						if err != nil {
							return err
						}
						return k.Deliver(ctx, item, 1, func(item *queue.Item) error {
							popped = item.Path()
							l.deliver(item)
							return nil
						})
					})
					if err == nil {
						w.WithCheckLock(func() {
							if deleted[popped] {
								w.Failf("two pops of %s have succeeded", popped)
							}
							deleted[popped] = true
						})
					}
				}
			})
		}

		w.Wait()
		w.AwaitFaultsOver()
		for path := range deleted {
			if _, exists, err := w.Operator.Exists(ctx, path); exists || err != nil {
				w.Failf("Exists(%v) = %v, %v after a successful pop, want false", path, exists, err)
			}
		}

		w.StartService("consumer", 0, func(ctx context.Context, p *sim.Process) { l.consume(ctx, p, 0) })
		l.awaitDelivery()
	})
}

// Sessions may expire while items are being pushed. An item must be delivered if its push reported success, and must
// not be delivered if its push reported a definite failure.
func TestPushAcrossSessionExpiryReportsItsOutcomeCorrectly(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		l := newDeliveryLog(w)
		w.Must(l.push(ctx, w.Operator, queue.PushOptions{ID: "first"}, "first"))

		for i := range 3 {
			w.StartClient(fmt.Sprint("pusher", i), 0, func(ctx context.Context, p *sim.Process) {
				for j := range 4 {
					await.Sleep(ctx, p.Duration(3*time.Second))
					item, o := fmt.Sprintf("item%d.%d", i, j), queue.PushOptions{}
					if p.Chance(0.3) {
						o.ID = item
					}
					_ = p.WithSession(ctx, func(c *ops.Conn) error { return l.push(oneShot(ctx), c, o, item) }) // l.push records the error, and l.awaitDelivery checks it later
				}
			})
		}

		w.Wait()
		w.AwaitFaultsOver()
		w.StartService("consumer", 0, func(ctx context.Context, p *sim.Process) { l.consume(ctx, p, 0) })
		l.awaitDelivery()
	})
}
