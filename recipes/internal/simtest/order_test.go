package simtest_test

import (
	"context"
	"testing"
	"time"

	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// The tests in this file check the order in which busy workers start the items of a backlog, and what that costs.

// orderLog records how far numbered items start out of order. It is guarded by the check lock.
type orderLog struct {
	started   map[int]bool
	overtaken map[int]int // number of later items that have started before an item

	worst int // the most items that one item has overtaken, or was overtaken by
}

func newOrderLog() *orderLog {
	return &orderLog{started: map[int]bool{}, overtaken: map[int]int{}}
}

// command returns a command that records each start, and takes the given time.
func (l *orderLog) command(seconds func(item int) float64) command {
	return func(item int) (float64, int) {
		l.started[item] = true

		passed := 0
		for earlier := range item {
			if !l.started[earlier] {
				passed++
				l.overtaken[earlier]++
				l.worst = max(l.worst, passed, l.overtaken[earlier])
			}
		}
		return seconds(item), 0
	}
}

// lasting returns the durations of equally long jobs.
func lasting(seconds float64) func(int) float64 {
	return func(int) float64 { return seconds }
}

// varied returns durations from half to one and a half times the mean.
func varied(mean float64) func(int) float64 {
	return func(item int) float64 { return mean * (0.5 + float64(item*7%11)/10) }
}

// addBusy starts workers that run c, with a round trip of about 10 ms.
func (f *idleFleet) addBusy(workers, slots int, c command) {
	for range workers {
		f.start(slots, c).AddLatency(8 * time.Millisecond)
	}
}

// finish waits until n items are done.
func (f *idleFleet) finish(n int) {
	f.until("the items are done", func() bool { return f.done.Load() >= int64(n) })
}

func TestBusyWorkersKeepTheOrderOfABacklog(t *testing.T) {
	testkind.Unix(t, "queue workers")
	t.Parallel()

	for _, c := range []struct {
		name                    string
		workers, slots, backlog int
		seconds                 func(int) float64
	}{
		{"jobs that finish together", 16, 1, 180, lasting(7)},
		{"jobs of varied length", 16, 1, 180, varied(1.5)},
		{"several slots", 4, 4, 180, lasting(1.5)},
		{"a list that is kept for seconds", 16, 1, 4000, varied(2)},
	} {
		t.Run(c.name, func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				w.AllowBursts = true
				f := newIdleFleet(ctx, t, w)
				order := newOrderLog()
				f.addBusy(c.workers, c.slots, order.command(c.seconds))

				f.push(0, c.backlog)
				f.finish(min(c.backlog, 300))
				w.WithCheckLock(func() { wantAtMost(w, "overtaken items", order.worst, 2*c.workers*c.slots) })
			})
		})
	}
}

// The short jobs make the workers spread out over buckets. A pause must end that.
func TestLongJobsKeepTheirOrderAfterAWaveOfShortOnes(t *testing.T) {
	testkind.Unix(t, "queue workers")
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		const workers, wave = 16, 150

		w.AllowBursts = true
		f := newIdleFleet(ctx, t, w)
		order := newOrderLog()
		long := order.command(lasting(1.2))
		f.addBusy(workers, 1, func(item int) (float64, int) {
			if item < 0 {
				return 0, 0
			}
			return long(item)
		})

		f.push(-wave, 0)
		f.finish(wave)
		f.sleep(1)

		f.push(0, wave)
		f.finish(2 * wave)
		w.WithCheckLock(func() { wantAtMost(w, "overtaken items", order.worst, 2*workers) })
	})
}

func TestShortJobsDrawTicketsOnlyWhenInvited(t *testing.T) {
	testkind.Unix(t, "queue workers")
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		const workers, items = 16, 400

		w.AllowBursts = true
		f := newIdleFleet(ctx, t, w)
		f.addBusy(workers, 1, newOrderLog().command(varied(0.2)))
		f.takeLoad()

		f.push(0, items)
		f.finish(items)

		requests, _ := f.takeLoad()
		wantAtMost(w, "requests per item", requests/items, 9)
		wantAtMost(w, "tickets", f.ticketsDrawn(), 3*workers)
	})
}

func TestWorkersThatMayNotDrawTicketsSpreadOut(t *testing.T) {
	testkind.Unix(t, "queue workers")
	t.Parallel()

	for _, c := range []struct {
		name  string
		value string
		perms wire.Perm
	}{
		{"writes are denied", "", wire.PermAll &^ wire.PermWrite},
		{"the parent of the claims has a value", "kept", wire.PermAll},
	} {
		t.Run(c.name, func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				const workers, items = 16, 180

				w.AllowBursts = true
				f := newIdleFleet(ctx, t, w)
				_, err := w.Operator.Set(ctx, "/q/taken", []byte(c.value), ops.Any)
				w.Must(err)
				replaceACL(ctx, w, "/q/taken", []wire.ACL{{Perms: c.perms, Scheme: "world", ID: "anyone"}})

				// The jobs end together, so that the workers collide.
				untilNextTick := func(int) float64 { return (4*time.Second - w.Now()%(2*time.Second)).Seconds() }
				f.addBusy(workers, 1, newOrderLog().command(untilNextTick))
				f.takeLoad()

				f.push(0, items)
				f.finish(items)

				requests, _ := f.takeLoad()
				wantAtMost(w, "requests per item", requests/items, 16)

				value, _, err := w.Operator.Get(ctx, "/q/taken")
				w.Must(err)
				if string(value) != c.value {
					w.Failf("value of /q/taken: got %q, want %q", value, c.value)
				}
			})
		})
	}
}

// A worker that never collides draws no tickets. If it is faster than a newcomer, it wins every race for the entries
// near the front.
func TestDistantWorkerGetsItemsBesideAFastOne(t *testing.T) {
	testkind.Unix(t, "queue workers")
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		instant := func(int) (float64, int) { return 0, 0 }

		w.AllowBursts = true
		f := newIdleFleet(ctx, t, w)
		f.start(1, instant).FixRoundTrip(time.Millisecond)
		distant := f.start(1, instant)
		distant.FixRoundTrip(50 * time.Millisecond)

		f.push(0, 300)
		f.sleep(3)

		if got := distant.starts.Load(); got == 0 {
			w.Failf("items that the distant worker has started after 3 s: got %d, want at least 1", got)
		}
	})
}
