package simtest_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// The tests in this file check how idle consumers start a burst of items.

// burstRoundTrip is added to each round trip, so that the network's jitter does not decide the races.
const burstRoundTrip = 50 * time.Millisecond

// idleFleet consists of queue workers whose jobs outlast the test, so an item that was passed over stays visible.
type idleFleet struct {
	*batch
	started []int // guarded by the check lock
}

func newIdleFleet(ctx context.Context, t *testing.T, w *sim.World) *idleFleet {
	createZnodes(ctx, w, nil, "/q/entries", "/q/taken", "/q/idle")
	return &idleFleet{batch: &batch{t: t, ctx: ctx, w: w, isQueue: true, tries: 1}}
}

// add starts an idle worker for each number of slots.
func (f *idleFleet) add(slots ...int) {
	for _, n := range slots {
		k := f.start(n, func(item int) (float64, int) {
			f.started = append(f.started, item)
			return time.Hour.Seconds(), 0
		})
		k.AddLatency(burstRoundTrip)
	}
	f.sleep(1)
}

// wantStartedAfter waits for d, and checks that exactly the items in the range [from, to) have started.
func (f *idleFleet) wantStartedAfter(d time.Duration, from, to int) {
	await.Sleep(f.ctx, d)

	var want []int
	for item := from; item < to; item++ {
		want = append(want, item)
	}
	f.w.WithCheckLock(func() {
		if got := slices.Sorted(slices.Values(f.started)); !slices.Equal(got, want) {
			f.w.Failf("started items after %v: got %v, want %v", d, got, want)
		}
	})
}

// ticketsDrawn returns the number of tickets that have been drawn. Sending invitations uses up one.
func (f *idleFleet) ticketsDrawn() int {
	stat, _, err := f.w.Operator.Exists(f.ctx, "/q/taken")
	f.w.Must(err)
	return int(stat.Version)
}

// takeLoad returns the traffic of all workers since the last call.
func (f *idleFleet) takeLoad() (requests, writes int) {
	for _, k := range f.workers {
		load := k.TakeLoad()
		requests += load.Requests
		writes += load.Writes
	}
	return requests, writes
}

// The burst comes at a random time, so that it meets the polls of the consumers that stand by.
func TestIdleWorkersStartTheEarliestItemsOfABurstTogether(t *testing.T) {
	testkind.Slow(t)
	testkind.Unix(t, "queue workers")
	t.Parallel()

	for name, slots := range map[string][]int{
		"one slot":      slices.Repeat([]int{1}, 12),
		"several slots": slices.Repeat([]int{4}, 8),
		"mixed slots":   {1, 16, 1, 4, 2, 1, 1, 3},
	} {
		t.Run(name, func(t *testing.T) {
			sim.RunWithOwnFaults(t, func(ctx context.Context, w *sim.World) {
				f := newIdleFleet(ctx, t, w)
				f.add(slots...)
				await.Sleep(ctx, w.Duration(7*time.Second))

				total := 0
				for _, n := range slots {
					total += n
				}
				f.push(0, 100)
				f.wantStartedAfter(16*burstRoundTrip, 0, total)
			})
		})
	}
}

func TestBurstInvitesNoMoreWorkersThanItNeeds(t *testing.T) {
	testkind.Unix(t, "queue workers")
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		f := newIdleFleet(ctx, t, w)
		f.add(slices.Repeat([]int{4}, 10)...)

		f.push(0, 16)
		f.wantStartedAfter(time.Second, 0, 16)
		wantAtMost(w, "tickets for the 12 items that the first worker leaves", f.ticketsDrawn(), 1+12)
	})
}

// A worker misses an invitation that arrives while it is not watching its predecessors.
func TestWorkerThatMissedAnInvitationStartsTheNextBurst(t *testing.T) {
	testkind.Unix(t, "queue workers")
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		f := newIdleFleet(ctx, t, w)
		f.add(slices.Repeat([]int{1}, 8)...)

		names, _, err := w.Operator.Children(ctx, "/q/idle")
		w.Must(err)
		_, err = w.Operator.Set(ctx, "/q/idle/"+slices.MinFunc(names, ops.BySequence), []byte("1"), ops.Any)
		w.Must(err)
		await.Sleep(ctx, 4*burstRoundTrip)

		f.push(0, 20)
		f.wantStartedAfter(14*burstRoundTrip, 0, 8)
	})
}

// A burst wakes all workers. The stream that follows has a new item in every listing, but needs only half of them.
func TestSurplusWorkersStopRacingForAStream(t *testing.T) {
	testkind.Unix(t, "queue workers")
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		const workers, items = 32, 200

		f := newIdleFleet(ctx, t, w)
		f.startSeveral(workers, 1, func(int) (float64, int) { return 0.5, 0 })
		for _, k := range f.workers {
			k.AddLatency(burstRoundTrip)
		}
		f.takeLoad()

		f.push(0, workers)
		for item := workers; item < items; item++ {
			await.Sleep(ctx, burstRoundTrip)
			f.push(item, item+1)
		}
		f.sleep(3)

		if got := f.done.Load(); got != items {
			w.Failf("finished items: got %d, want %d", got, items)
		}
		requests, _ := f.takeLoad()
		wantAtMost(w, "requests per item", requests/items, 28)
	})
}

func TestFrozenIdleWorkerDoesNotStrandAnEarlyItem(t *testing.T) {
	testkind.Unix(t, "queue workers")
	t.Parallel()

	// The others wait for a poll only if the first worker is frozen.
	for frozen, limit := range []time.Duration{5 * time.Second, time.Second, time.Second} {
		t.Run(fmt.Sprint("worker", frozen), func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				f := newIdleFleet(ctx, t, w)
				f.add(slices.Repeat([]int{1}, 8)...)

				f.workers[frozen].Stall(6 * time.Second)
				f.push(0, 20)
				f.wantStartedAfter(limit, 0, 7)
			})
		})
	}
}

func TestLateWorkerTakesTheUrgentItemAfterABurst(t *testing.T) {
	testkind.Unix(t, "queue workers")
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		f := newIdleFleet(ctx, t, w)
		f.add(1, 1, 1, 1)

		f.workers[3].Stall(3 * time.Second)
		f.push(1, 20)
		f.wantStartedAfter(time.Second, 1, 4)

		// This is the ticket of a consumer that dies before it can claim an entry.
		_, err := w.Operator.Set(ctx, "/q/taken", nil, ops.Any)
		w.Must(err)

		w.Must(newDeliveryLog(w).push(ctx, w.Operator, queue.PushOptions{Prioritized: true, Priority: 1}, "0"))
		f.wantStartedAfter(3*time.Second, 0, 4)
	})
}

// A consumer that is not idle takes the first entry without a ticket. The subtests let it do so in each round trip of
// the burst.
func TestBurstStartsInOrderBesideABusyConsumer(t *testing.T) {
	testkind.Unix(t, "queue workers")
	t.Parallel()

	for trips := range 10 {
		t.Run(fmt.Sprint("after ", trips), func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				f := newIdleFleet(ctx, t, w)
				f.add(slices.Repeat([]int{1}, 12)...)

				f.push(0, 40)
				await.Sleep(ctx, time.Duration(trips)*burstRoundTrip)
				item, err := openQueue(w, w.Operator).NewConsumer().TryNext(ctx)
				if w.Must(err); err != nil {
					return
				}

				number, err := strconv.Atoi(string(item.Data))
				w.Must(err)
				w.WithCheckLock(func() { f.started = append(f.started, number) })
				f.wantStartedAfter(time.Duration(18-trips)*burstRoundTrip, 0, 13)
			})
		})
	}
}

func TestBurstStartsInOrderWithoutInvitations(t *testing.T) {
	testkind.Unix(t, "queue workers")
	t.Parallel()

	for _, c := range []struct {
		name      string
		prepare   func(*idleFleet)
		lastSlots int
	}{
		{name: "a consumer without tickets waits", lastSlots: 1, prepare: func(f *idleFleet) {
			_, err := f.w.Operator.Create(f.ctx, "/q/idle/older-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true})
			f.w.Must(err)
		}},
		{name: "a worker needs two batches", lastSlots: 17, prepare: func(*idleFleet) {}},
		{name: "writes are denied", lastSlots: 1, prepare: func(f *idleFleet) {
			names, _, err := f.w.Operator.Children(f.ctx, "/q/idle")
			f.w.Must(err)
			for _, name := range names {
				replaceACL(f.ctx, f.w, "/q/idle/"+name, []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}})
			}
		}},
		{name: "only tickets are denied", lastSlots: 1, prepare: func(f *idleFleet) {
			replaceACL(f.ctx, f.w, "/q/taken", []wire.ACL{{Perms: wire.PermAll &^ wire.PermWrite, Scheme: "world", ID: "anyone"}})
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				f := newIdleFleet(ctx, t, w)
				f.add(1, 1, 1, 1, c.lastSlots)
				c.prepare(f)
				f.takeLoad()

				f.push(0, 40)
				f.wantStartedAfter(3*time.Second, 0, 4+c.lastSlots)
				wantAtMost(w, "tickets", f.ticketsDrawn(), 0)

				// Besides its claims, each worker deletes its znode, and may send one invitation that is denied.
				_, writes := f.takeLoad()
				wantAtMost(w, "writes", writes, 4+c.lastSlots+2*len(f.workers))
			})
		})
	}
}

func TestQueueDeliversEveryBurstToIdleConsumers(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		l := newDeliveryLog(w)
		createZnodes(ctx, w, nil, "/q/entries")
		w.MaybeRevokePermission("/q/entries", "/q/taken", "/q/idle")
		for i := range w.Between(4, 8) {
			w.StartService(fmt.Sprint("consumer", i), w.Duration(time.Second), func(ctx context.Context, p *sim.Process) { l.consume(ctx, p, 0.1) })
		}

		for burst := range 3 {
			await.Sleep(ctx, 2*time.Second+w.Duration(3*time.Second))
			o := queue.PushOptions{Delay: time.Duration(w.Rand.IntN(2)) * time.Second}
			w.Must(l.push(ctx, w.Operator, o, numberedNames(fmt.Sprintf("item%d.", burst), w.Between(3, 10))...))
		}

		l.awaitDelivery()
		w.Eventually(func() string {
			if n, _ := openQueue(w, w.Operator).Count(ctx); n != (queue.Counts{}) {
				return fmt.Sprintf("Count() = %+v, want an empty queue", n)
			}
			return ""
		})
	})
}

// Finishing an item wakes the first idle consumer in vain. That must not delay a later item.
func TestIdleConsumerDoesNotPauseAfterEarlierSpuriousWakeups(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		pushItems(ctx, w, numberedNames("early", 10)...)
		busy := openQueue(w, w.Operator).NewConsumer()
		var items []*queue.Item
		for range 10 {
			item, err := busy.TryNext(ctx)
			if w.Must(err); err != nil {
				return
			}
			items = append(items, item)
		}

		_, started := startConsumers(ctx, w, 1, time.Hour)
		for _, item := range items {
			w.Must(item.Done(ctx))
			await.Sleep(ctx, 200*time.Millisecond)
		}

		pushItems(ctx, w, "item")
		await.Sleep(ctx, 30*time.Millisecond)
		if got := started.Load(); got != 1 {
			w.Failf("items started 30 ms after the push: got %d, want 1", got)
		}
	})
}

func TestConsumersOnOneConnDoNotWaitForEachOthersEntries(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		const consumers = 50
		createZnodes(ctx, w, nil, "/q/taken")
		pushItems(ctx, w, numberedNames("item", 2*consumers)...)

		w.StartClient("service", 0, func(ctx context.Context, p *sim.Process) {
			w.Must(p.WithSession(ctx, func(c *ops.Conn) error {
				p.AddLatency(burstRoundTrip)
				began := w.Now()
				results := make(chan error, consumers)
				for range consumers {
					go func() {
						_, err := openQueue(w, c).NewConsumer().Next(ctx, false)
						results <- err
					}()
				}
				for range consumers {
					w.Must(<-results)
				}

				wantAtMost(w, "round trips", int((w.Now()-began)/burstRoundTrip), 8)
				wantAtMost(w, "writes", p.TakeLoad().Writes, consumers)
				return nil
			}))
		})
	})
}
