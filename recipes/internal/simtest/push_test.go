package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

const pushRoundTrip = 50 * time.Millisecond

// startProducer runs f in a new process, with a handle that has already pushed one item.
func startProducer(w *sim.World, name string, f func(context.Context, *sim.Process, *queue.Queue)) {
	w.StartClient(name, 0, func(ctx context.Context, p *sim.Process) {
		w.Must(p.WithSession(ctx, func(c *ops.Conn) error {
			p.FixRoundTrip(pushRoundTrip)
			q := openQueue(w, c)
			w.Must(pushOne(ctx, q, "first"))
			f(ctx, p, q)
			return nil
		}))
	})
}

// withProducer runs f in the only producer of a simulation without faults.
func withProducer(t *testing.T, f func(context.Context, *sim.World, *sim.Process, *queue.Queue)) {
	sim.RunWithoutFaults(t, func(_ context.Context, w *sim.World) {
		w.AllowBursts = true
		startProducer(w, "producer", func(ctx context.Context, p *sim.Process, q *queue.Queue) { f(ctx, w, p, q) })
	})
}

func pushOne(ctx context.Context, q *queue.Queue, item string) error {
	_, err := q.Push(ctx, [][]byte{[]byte(item)}, queue.PushOptions{})
	return err
}

// inGoroutines calls f n times concurrently, and waits for the calls to return.
func inGoroutines(n int, f func(int)) {
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { f(i) })
	}
	wg.Wait()
}

func childCount(ctx context.Context, w *sim.World, path string) int {
	stat, _, err := w.Operator.Exists(ctx, path)
	w.Must(err)
	return int(stat.NumChildren)
}

func fillQueue(ctx context.Context, w *sim.World, n int) {
	_, err := openQueue(w, w.Operator).PushInBatches(ctx, make([][]byte, n), queue.PushOptions{})
	w.Must(err)
}

func TestPushTakesOneRoundTrip(t *testing.T) {
	for _, c := range []struct{ goroutines, each int }{{1, 10}, {1, 200}, {100, 3}, {100, 20}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			withProducer(t, func(ctx context.Context, w *sim.World, _ *sim.Process, q *queue.Queue) {
				began := time.Now()
				inGoroutines(c.goroutines, func(int) {
					for range c.each {
						w.Must(pushOne(ctx, q, "item"))
					}
				})
				wantAtMost(w, "round trips", int(time.Since(began)/pushRoundTrip), c.each)

				await.Sleep(ctx, time.Second)
				wantAtMost(w, "idle markers", childCount(ctx, w, "/q/pushing"), 16)
			})
		})
	}
}

func TestManyProducersExceedTheLimitByAtMostOnePushEach(t *testing.T) {
	testkind.Slow(t)

	for _, c := range []struct{ processes, goroutines int }{{1, 1}, {1, 100}, {10, 100}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				w.AllowBursts = true
				fillQueue(ctx, w, 4000) // less than half, so that the first pushes skip the check

				size := 1 + 20/(c.processes*c.goroutines)
				for i := range c.processes {
					startProducer(w, fmt.Sprint("producer", i), func(ctx context.Context, _ *sim.Process, q *queue.Queue) {
						inGoroutines(c.goroutines, func(int) {
							var err error
							for err == nil {
								_, err = q.Push(ctx, make([][]byte, size), queue.PushOptions{})
							}
							if !errors.Is(err, queue.ErrFull) {
								w.Must(err)
							}
						})
					})
				}

				w.Wait()
				excess := childCount(ctx, w, "/q/entries") - queue.MaxEntries
				wantAtMost(w, "excess items", excess, c.processes*c.goroutines-1)
			})
		})
	}
}

// Only a small push that closely follows another may skip the capacity check.
func TestProducerNoticesThatAnotherHasFilledTheQueue(t *testing.T) {
	testkind.Slow(t)

	for _, c := range []struct {
		pause          time.Duration
		size, accepted int
	}{{0, 1, 1}, {0, 300, 0}, {2 * time.Second, 1, 0}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			withProducer(t, func(ctx context.Context, w *sim.World, _ *sim.Process, q *queue.Queue) {
				fillQueue(ctx, w, queue.MaxEntries-1)
				await.Sleep(ctx, c.pause)
				for range 5 {
					_, _ = q.Push(ctx, make([][]byte, c.size), queue.PushOptions{})
				}
				wantAtMost(w, "excess items", childCount(ctx, w, "/q/entries")-queue.MaxEntries, c.accepted)
			})
		})
	}
}

// The quota has room for the given number of items and for 16 markers, of which one exists.
func TestOverlappingPushesFillAHardQuota(t *testing.T) {
	for _, room := range []int{100, 60, 0} {
		t.Run(fmt.Sprint(room), func(t *testing.T) {
			withProducer(t, func(ctx context.Context, w *sim.World, _ *sim.Process, q *queue.Queue) {
				const inUse = 5 // the queue, entries/, pushing/, an item and a marker
				w.Must(w.Operator.SetQuota(ctx, ops.Quota{Path: "/q", HardZnodes: int64(inUse + 15 + room), SoftZnodes: -1, SoftBytes: -1, HardBytes: -1}))

				var pushed atomic.Int64
				inGoroutines(100, func(int) {
					if err := pushOne(ctx, q, "item"); err == nil {
						pushed.Add(1)
					} else if !errors.Is(err, wire.CodeQuotaExceeded) {
						w.Must(err)
					}
				})

				got, added := int(pushed.Load()), childCount(ctx, w, "/q/entries")-1
				if got < room || got != added {
					w.Failf("%d pushes succeeded and added %d items, want equal numbers of at least %d", got, added, room)
				}
			})
		})
	}
}

func TestMarkersAreReusedWithoutDeletePermission(t *testing.T) {
	withProducer(t, func(ctx context.Context, w *sim.World, _ *sim.Process, q *queue.Queue) {
		_, err := w.Operator.SetACL(ctx, "/q/pushing", []wire.ACL{{Perms: wire.PermAll &^ wire.PermDelete, Scheme: "world", ID: "anyone"}}, ops.Any)
		w.Must(err)

		for range 10 {
			inGoroutines(100, func(int) { w.Must(pushOne(ctx, q, "item")) })
		}
		wantAtMost(w, "markers", childCount(ctx, w, "/q/pushing"), 256)
	})
}

// Each goroutine's items must be stored once and in order, unless Push has reported otherwise.
func TestOverlappingPushesSurviveFaults(t *testing.T) {
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.AllowBursts = true

		var results sync.Map
		w.StartClient("producer", 0, func(ctx context.Context, p *sim.Process) {
			useIDs := p.Chance(0.3)
			_ = p.WithSession(ctx, func(c *ops.Conn) error {
				q := openQueue(w, c)
				inGoroutines(40, func(g int) { pushUntilFailure(ctx, q, g, useIDs && g%2 == 0, &results) })
				return nil
			})
		})
		w.Wait()
		w.AwaitFaultsOver()

		stored := storedInOrder(ctx, w)
		for key, result := range results.Range {
			item := key.(string)
			err, _ := result.(error)
			if stored[item] != (err == nil) && !errors.Is(err, ops.ErrOutcomeUnknown) {
				w.Failf("%s: stored = %v after Push returned %v", item, stored[item], err)
			}
		}
	})
}

// pushUntilFailure pushes a few items named GOROUTINE.N, and stores the error of each in results.
func pushUntilFailure(ctx context.Context, q *queue.Queue, goroutine int, useIDs bool, results *sync.Map) {
	for n := range 4 {
		item := fmt.Sprintf("%02d.%d", goroutine, n)
		var o queue.PushOptions
		if useIDs {
			o.ID = item
		}

		_, err := q.Push(ctx, [][]byte{[]byte(item)}, o)
		results.Store(item, err)
		if err != nil {
			return
		}

		if useIDs {
			_, _ = q.Push(ctx, [][]byte{[]byte(item)}, o) // must add nothing, whatever its result
		}
	}
}

// storedInOrder returns the set of items from pushUntilFailure. It checks that each goroutine's items are in order,
// and that none is repeated.
func storedInOrder(ctx context.Context, w *sim.World) map[string]bool {
	names, _, err := w.Operator.Children(ctx, "/q/entries")
	if !errors.Is(err, ops.ErrNoNode) { // all pushes may have failed
		w.Must(err)
	}
	slices.Sort(names)

	stored := make(map[string]bool)
	last := make(map[string]string)
	for _, name := range names {
		data, _, err := w.Operator.Get(ctx, "/q/entries/"+name)
		w.Must(err)

		item := string(data)
		goroutine, _, _ := strings.Cut(item, ".")
		if item <= last[goroutine] {
			w.Failf("%s is stored after %s", item, last[goroutine])
		}
		stored[item] = true
		last[goroutine] = item
	}
	return stored
}

// 200 pushes are in flight at a time. If they waited for markers, they would get their turn at their deadline.
func TestSteadyPushesDoNotWaitForMarkers(t *testing.T) {
	const pushes, interval = 3000, 2 * time.Millisecond

	withProducer(t, func(ctx context.Context, w *sim.World, p *sim.Process, q *queue.Queue) {
		p.FixRoundTrip(400 * time.Millisecond)

		var failed atomic.Int64
		inGoroutines(pushes, func(n int) {
			await.Sleep(ctx, time.Duration(n)*interval)
			ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
			defer cancel()

			if pushOne(ctx, q, "") != nil {
				failed.Add(1)
			}
		})
		wantAtMost(w, "failed pushes", int(failed.Load()), 0)
	})
}
