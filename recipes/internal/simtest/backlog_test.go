package simtest_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// An item needs three requests, or four if the reply budget is short. In a long backlog, the risk is that consumers
// try entries that the others have finished. In a short one, it is that they keep rereading the list while the last
// claims are on their way.
func TestConsumersOnOneConnDrainABacklogCheaply(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ items, maxRequests int }{{200, 2200}, {1000, 6300}} {
		t.Run(fmt.Sprint(c.items, " items"), func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				w.AllowBursts = true
				pushItems(ctx, w, numberedNames("item", c.items)...)

				w.StartClient("service", 0, func(ctx context.Context, p *sim.Process) {
					w.Must(p.WithSession(ctx, func(conn *ops.Conn) error {
						p.AddLatency(burstRoundTrip)
						requests := requestsToDrain(ctx, w, p, openQueue(w, conn), c.items)
						wantAtMost(w, "requests", requests, c.maxRequests)
						return nil
					}))
				})
			})
		})
	}
}

// requestsToDrain runs 100 consumers, and returns the requests that p has sent when the last item starts.
func requestsToDrain(ctx context.Context, w *sim.World, p *sim.Process, q *queue.Queue, items int) (requests int) {
	waiting, stop := context.WithCancel(ctx)
	defer stop()

	var started atomic.Int64
	var consumers sync.WaitGroup
	for range 100 {
		consumers.Go(func() {
			consumer := q.NewConsumer()
			for waiting.Err() == nil {
				item, err := consumer.Next(waiting, false)
				if err != nil {
					if waiting.Err() == nil {
						w.Must(err)
					}
					return
				}

				if started.Add(1) == int64(items) {
					requests = p.TakeLoad().Requests
					stop()
				}
				w.Must(item.Done(ctx))
			}
		})
	}

	consumers.Wait()
	return requests
}

// A Conn has at most 16 MiB of replies in flight, however many consumers claim at once.
func TestClaimsOfLargeItemsKeepTheReplyBudget(t *testing.T) {
	const items, itemBytes = 24, 1_000_000

	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		w.AllowBursts = true
		large := slices.Repeat([][]byte{make([]byte, itemBytes)}, items)
		_, err := openQueue(w, w.Operator).PushInBatches(ctx, large, queue.PushOptions{Force: true})
		w.Must(err)
		_, err = w.Operator.Create(ctx, "/q/taken", nil, ops.CreateOptions{})
		w.Must(err)

		w.StartClient("service", 0, func(ctx context.Context, p *sim.Process) {
			w.Must(p.WithSession(ctx, func(conn *ops.Conn) error {
				p.FixRoundTrip(burstRoundTrip)
				q, began := openQueue(w, conn), time.Now()

				var mu sync.Mutex
				bytesByRoundTrip := make(map[time.Duration]int)
				inGoroutines(items, func(int) {
					item, err := q.NewConsumer().Next(ctx, false)
					if w.Must(err); err != nil {
						return
					}
					if len(item.Data) != itemBytes || item.Try != 1 {
						w.Failf("Next = %d bytes, attempt %d; want %d bytes, attempt 1", len(item.Data), item.Try, itemBytes)
					}

					mu.Lock()
					defer mu.Unlock()
					bytesByRoundTrip[time.Since(began)/burstRoundTrip] += len(item.Data)
				})

				for _, bytes := range bytesByRoundTrip {
					wantAtMost(w, "bytes in one round trip", bytes, 16<<20)
				}
				return nil
			}))
		})
	})
}

func TestConsumerSkipsTheEntriesThatAnotherOnItsQueueHasFinished(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		pushItems(ctx, w, numberedNames("item", 10)...)

		w.StartClient("service", 0, func(ctx context.Context, p *sim.Process) {
			w.Must(p.WithSession(ctx, func(conn *ops.Conn) error {
				q := openQueue(w, conn)
				finishOne := func(consumer *queue.Consumer) (requests int) {
					p.TakeLoad()
					item, err := consumer.TryNext(ctx)
					if w.Must(err); err == nil {
						w.Must(item.Done(ctx))
					}
					return p.TakeLoad().Requests
				}

				slow, fast := q.NewConsumer(), q.NewConsumer()
				finishOne(slow)
				usual := finishOne(slow)
				for range 5 {
					finishOne(fast)
				}
				wantAtMost(w, "requests with five finished entries in the list", finishOne(slow), usual)
				return nil
			}))
		})
	})
}

// Entry names start again from zero when a queue is recreated.
func TestConsumerTakesAnEntryWithTheNameOfAFinishedOne(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		consumer := openQueue(w, w.Operator).NewConsumer()

		for range 2 {
			pushItems(ctx, w, "item")
			item, err := consumer.TryNext(ctx)
			if w.Must(err); err != nil {
				return
			}

			w.Must(item.Done(ctx))
			w.Must(w.Operator.Delete(ctx, "/q/entries", ops.Any))
		}
	})
}
