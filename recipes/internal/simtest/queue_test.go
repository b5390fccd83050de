package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	sim "github.com/zooctl/zooctl/recipes/internal/simtest"
	"github.com/zooctl/zooctl/recipes/queue"
)

// ledger is what the clients of a queue have been told, and what they have done.
type ledger struct {
	w       *sim.World
	pushed  map[string]error // by item: the result of its push
	entries map[string]string
	order   []string // of the first deliveries
}

func newLedger(w *sim.World) *ledger {
	return &ledger{w: w, pushed: map[string]error{}, entries: map[string]string{}}
}

func openQueue(w *sim.World, c *ops.Conn) *queue.Queue {
	q, err := queue.Open(c, queue.Place{Path: "/q"})
	w.Must(err)
	return q
}

func (l *ledger) push(ctx context.Context, c *ops.Conn, o queue.PushOptions, items ...string) error {
	var data [][]byte
	for _, item := range items {
		data = append(data, []byte(item))
	}
	_, err := openQueue(l.w, c).Push(ctx, data, o)
	l.w.WithCheckLock(func() {
		for _, item := range items {
			l.pushed[item] = err
		}
	})
	return err
}

// consume works on items until the run ends. It puts some back, as after a failure.
func (l *ledger) consume(ctx context.Context, p *sim.Process, retryChance float64) {
	p.RestartOnFailure(ctx, func(c *ops.Conn) error {
		k := openQueue(l.w, c).NewConsumer()
		for {
			item, err := k.Next(ctx, false)
			if err != nil {
				return err
			}
			p.Logf("has %s from %s", item.Data, item.Name)
			if p.Chance(retryChance) {
				err = item.Retry(ctx, p.Duration(time.Second))
			} else {
				l.deliver(item)
				await.Sleep(ctx, p.Duration(2*time.Second))
				err = item.Done(ctx)
			}
			if err != nil && !queue.Refused(err) {
				return err
			}
		}
	})
}

func (l *ledger) deliver(item *queue.Item) {
	l.w.WithCheckLock(func() {
		data := string(item.Data)
		switch entry := l.entries[data]; entry {
		case "":
			l.entries[data] = item.Name
			l.order = append(l.order, data)
		case item.Name:
		default:
			l.w.Failf("%s was pushed once, and is in %s and %s", data, entry, item.Name)
		}
	})
}

// awaitDelivery fails unless every item is delivered whose push has succeeded, and none whose push has failed.
func (l *ledger) awaitDelivery() {
	l.w.Eventually(func() (unmet string) {
		l.w.WithCheckLock(func() {
			for item, err := range l.pushed {
				if delivered := l.entries[item] != ""; delivered != (err == nil) && !errors.Is(err, ops.ErrOutcomeUnknown) {
					unmet = fmt.Sprintf("%s was delivered: %v; but its push has returned: %v", item, delivered, err)
				}
			}
		})
		return unmet
	})
}

func TestQueueDeliversEveryItem(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		l := newLedger(w)
		w.MaybeRevokePermission("/q/entries", "/q/taken", "/q/delayed", "/q/idle", "/q/lines", "/q/pushing")
		for i := range w.Between(1, 3) {
			w.StartService(fmt.Sprint("consumer", i), w.Duration(time.Second), func(ctx context.Context, p *sim.Process) { l.consume(ctx, p, 0.2) })
		}
		for i := range 2 {
			w.StartClient(fmt.Sprint("pusher", i), 0, func(ctx context.Context, p *sim.Process) {
				for j := range 3 {
					await.Sleep(ctx, p.Duration(4*time.Second))
					o := queue.PushOptions{Lines: p.Chance(0.5), Delay: time.Duration(p.Rand.IntN(2)) * time.Second}
					_ = p.WithSession(ctx, func(c *ops.Conn) error { return l.push(mayDispose(ctx, p), c, o, fmt.Sprintf("item%d.%d", i, j)) }) // the ledger has the error
				}
			})
		}
		w.Wait()
		l.awaitDelivery()
		w.Eventually(func() string {
			if n, _ := openQueue(w, w.Operator).Count(ctx); n != (queue.Counts{}) {
				return fmt.Sprintf("the queue does not become empty: %+v", n)
			}
			return ""
		})
	})
}

func TestQueueKeepsTheOrderOfAPush(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		l := newLedger(w)
		w.StartClient("pusher", 0, func(ctx context.Context, p *sim.Process) {
			o := queue.PushOptions{Lines: p.Chance(0.5), Delay: time.Duration(p.Rand.IntN(2)) * time.Second}
			_ = p.WithSession(ctx, func(c *ops.Conn) error { return l.push(ctx, c, o, "a", "b", "c", "d") }) // the ledger has the error
		})
		w.Wait()
		w.AwaitFaultsOver() // an item whose consumer is lost comes later
		w.StartService("consumer", 0, func(ctx context.Context, p *sim.Process) { l.consume(ctx, p, 0) })
		l.awaitDelivery()
		w.WithCheckLock(func() {
			if !slices.IsSorted(l.order) {
				w.Failf("a, b, c and d came out as %v", l.order)
			}
		})
	})
}

func TestQueueLosesNoItemAfterAPurge(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		l := newLedger(w)
		w.Must(newLedger(w).push(ctx, w.Operator, queue.PushOptions{}, "old0", "old1"))
		for i := range w.Between(1, 2) {
			w.StartService(fmt.Sprint("consumer", i), 0, func(ctx context.Context, p *sim.Process) { l.consume(ctx, p, 0.3) })
		}
		await.Sleep(ctx, w.Duration(3*time.Second))
		w.AwaitQuiet(ctx)
		w.Logf("the operator deletes the entries, and pushes new ones")
		remove(ctx, w, "/q/entries")
		w.Must(l.push(ctx, w.Operator, queue.PushOptions{}, "new0", "new1"))
		l.awaitDelivery()
	})
}
