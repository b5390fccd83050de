package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// fullQueue is a queue at its limit, in which the operator makes room.
type fullQueue struct {
	ctx     context.Context
	w       *sim.World
	entries []string // the items that filled the queue and are still there
}

// withFullQueue runs a scenario in a producer process, which has a handle on a full queue.
func withFullQueue(t *testing.T, scenario func(f *fullQueue, p *sim.Process, q *queue.Queue), needs ...sim.Feature) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		_, err := openQueue(w, w.Operator).PushInBatches(ctx, make([][]byte, queue.MaxEntries), queue.PushOptions{})
		w.Must(err)

		w.StartClient("producer", 0, func(ctx context.Context, p *sim.Process) {
			p.FixRoundTrip(10 * time.Millisecond)
			f := &fullQueue{ctx: ctx, w: w}
			f.entries = f.list()

			w.Must(p.WithSession(ctx, func(c *ops.Conn) error {
				scenario(f, p, openQueue(w, c))
				return nil
			}))
		})
	}, needs...)
}

func (f *fullQueue) list() []string {
	names, _, err := f.w.Operator.Children(f.ctx, "/q/entries")
	f.w.Must(err)
	slices.Sort(names)
	return names
}

// drain removes n items in the background, one after each pause.
func (f *fullQueue) drain(n int, pause time.Duration) {
	names := f.entries[:n]
	f.entries = f.entries[n:]

	f.w.StartClient("consumer", 0, func(ctx context.Context, _ *sim.Process) {
		for _, name := range names {
			await.Sleep(ctx, pause)
			f.w.Must(f.w.Operator.Delete(ctx, "/q/entries/"+name, ops.Any))
		}
	})
}

// wantResult checks the result of a push, and that the queue ends with the added items.
func (f *fullQueue) wantResult(n int, err error, want [][]byte, wantErr error) {
	if n != len(want) || !errors.Is(err, wantErr) {
		f.w.Failf("push = %d, %v; want %d, %v", n, err, len(want), wantErr)
		return
	}

	names := f.list()
	if len(names) > queue.MaxEntries {
		f.w.Failf("the queue has %d items, want at most %d", len(names), queue.MaxEntries)
	}
	for i, name := range names[len(names)-n:] {
		data, _, err := f.w.Operator.Get(f.ctx, "/q/entries/"+name)
		f.w.Must(err)
		if !slices.Equal(data, want[i]) {
			f.w.Failf("added item %d is %q, want %q", i, data, want[i])
		}
	}
}

func distinctItems(n int) (items [][]byte) {
	for i := range n {
		items = append(items, fmt.Append(nil, "item", i))
	}
	return items
}

func TestPushWaitsUntilAllItemsFit(t *testing.T) {
	withFullQueue(t, func(f *fullQueue, _ *sim.Process, q *queue.Queue) {
		items := distinctItems(3)
		f.drain(2, time.Second)
		n, err := q.Push(f.ctx, items, queue.PushOptions{Wait: 10 * time.Second})
		f.wantResult(n, err, nil, queue.ErrFull)

		f.drain(1, 5*time.Second)
		n, err = q.Push(f.ctx, items, queue.PushOptions{Wait: 10 * time.Second})
		f.wantResult(n, err, items, nil)
	})
}

// The consumer needs 20 seconds for five items, but never pauses for as long as the limit.
func TestPushInBatchesFillsPartialRoomAndLimitsEachWait(t *testing.T) {
	withFullQueue(t, func(f *fullQueue, _ *sim.Process, q *queue.Queue) {
		items := distinctItems(8)
		f.drain(5, 4*time.Second)
		n, err := q.PushInBatches(f.ctx, items, queue.PushOptions{Wait: 6 * time.Second})
		f.wantResult(n, err, items[:5], queue.ErrFull)
	})
}

// The items do not all fit, but that is no reason to pause between transactions while the queue has plenty of room.
func TestPushInBatchesDoesNotPauseWhileThereIsRoom(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		items := slices.Repeat([][]byte{make([]byte, 1000)}, 2*queue.MaxEntries)
		began := time.Now()
		n, err := openQueue(w, w.Operator).PushInBatches(ctx, items, queue.PushOptions{Wait: time.Second})
		if n != queue.MaxEntries || !errors.Is(err, queue.ErrFull) {
			w.Failf("PushInBatches = %d, %v; want %d, %v", n, err, queue.MaxEntries, queue.ErrFull)
		}

		if got, want := time.Since(began), 15*time.Second; got > want {
			w.Failf("filling an empty queue took %v, want at most %v", got, want)
		}
	})
}

func TestShortWaitUsesTheRoomThatThereIs(t *testing.T) {
	withFullQueue(t, func(f *fullQueue, _ *sim.Process, q *queue.Queue) {
		items := distinctItems(3)
		f.drain(2, 0)
		await.Sleep(f.ctx, time.Second)

		n, err := q.PushInBatches(f.ctx, items, queue.PushOptions{})
		f.wantResult(n, err, nil, queue.ErrFull)

		n, err = q.PushInBatches(f.ctx, items, queue.PushOptions{Wait: time.Millisecond})
		f.wantResult(n, err, items[:2], queue.ErrFull)
	})
}

func TestPushDoesNotWaitIfRoomCannotHelp(t *testing.T) {
	withFullQueue(t, func(f *fullQueue, _ *sim.Process, q *queue.Queue) {
		ctx, cancel := context.WithTimeout(f.ctx, time.Second/2)
		defer cancel()

		n, err := q.Push(ctx, make([][]byte, queue.MaxEntries+1), queue.PushOptions{Wait: time.Hour})
		f.wantResult(n, err, nil, queue.ErrFull)

		n, err = q.Push(ctx, [][]byte{make([]byte, queue.MaxBytes+1)}, queue.PushOptions{Wait: time.Hour})
		f.wantResult(n, err, nil, queue.ErrTooLong)
	})
}

func TestBlockedProducerPollsOnceASecondUntilCanceled(t *testing.T) {
	withFullQueue(t, func(f *fullQueue, p *sim.Process, q *queue.Queue) {
		ctx, cancel := context.WithTimeout(f.ctx, time.Minute)
		defer cancel()

		n, err := q.PushInBatches(ctx, distinctItems(3), queue.PushOptions{Wait: time.Hour})
		f.wantResult(n, err, nil, context.DeadlineExceeded)

		if load := p.TakeLoad(); load.Reads < 45 || load.Reads > 65 || load.Writes > 0 {
			f.w.Failf("a minute of waiting took %d reads and %d writes, want 45 to 65 reads and no writes", load.Reads, load.Writes)
		}
	})
}

// A single poll gives up after one session timeout, which must not end a longer wait.
func TestBlockedProducerKeepsWaitingDuringALongOutage(t *testing.T) {
	withFullQueue(t, func(f *fullQueue, p *sim.Process, q *queue.Queue) {
		outage := time.AfterFunc(2*time.Second, func() { p.Disconnect(10 * sim.SessionTimeout) })
		defer outage.Stop()

		n, err := q.Push(f.ctx, distinctItems(1), queue.PushOptions{Wait: 6 * sim.SessionTimeout})
		f.wantResult(n, err, nil, queue.ErrFull)
	}, sim.ResumableSessions)
}
