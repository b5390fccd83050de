package simtest_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
)

// In these scenarios, the workers' health checks change their result every few round trips, so that pauses interrupt
// every step of taking an item.

func TestFlappingCheckLosesNoQueueItem(t *testing.T) {
	testkind.Slow(t)
	testkind.Unix(t, "queue workers")
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.MaybeRevokePermission("/q/entries", "/q/taken", "/q/idle", "/q/workers")
		runFlapping(&batch{t: t, ctx: ctx, w: w, isQueue: true, tries: manyTries.Tries})
	})
}

func TestFlappingCheckLosesNoPoolTask(t *testing.T) {
	testkind.Slow(t)
	testkind.Unix(t, "commands")
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.MaybeRevokePermission("/q/waiting", "/q/tasks", "/q/done", "/q/given", "/q/leader")
		runFlapping(&batch{t: t, ctx: ctx, w: w, tries: manyTries.Tries})
	})
}

// Without faults, a pause must neither use up an item's only attempt nor end the worker's session.
func TestFlappingCheckCostsNoAttempt(t *testing.T) {
	testkind.Slow(t)
	testkind.Unix(t, "queue workers")
	sim.RunWithOwnFaults(t, func(ctx context.Context, w *sim.World) {
		f := runFlapping(&batch{t: t, ctx: ctx, w: w, isQueue: w.Chance(0.5), tries: 1})
		w.WithCheckLock(func() { wantAtMost(w, "sessions that have ended", len(f.ended), 0) })
	})
}

// The replies to a batch of claims arrive close together, so a random pause rarely falls between them. Here the check
// passes for slightly longer each time, and its failures sweep across the batch.
func TestPauseDuringABatchOfClaimsStrandsNoItem(t *testing.T) {
	testkind.Slow(t)
	runBatch(t, true, func(b *batch) {
		const (
			items = 400
			step  = 100 * time.Microsecond
		)
		b.w.AllowBursts = true
		b.tries = 1
		b.push(0, items)

		checks := 0
		b.launch(&batchWorker{slots: 16, command: healthy(0), every: step, health: func(ctx context.Context) error {
			checks++
			if checks%2 == 1 {
				await.Sleep(ctx, 100*time.Millisecond) // lets the last batch finish
				return nil
			}
			await.Sleep(ctx, time.Duration(checks/2)*step)
			return errSickHost
		}})

		b.finish(items)
		b.exactly("runs", b.done.Load(), items)
		b.exactly("dead letters", b.dead(), 0)
	})
}

const (
	flappingPushes = 5
	itemsPerPush   = 8
	flappingItems  = flappingPushes * itemsPerPush

	// After an outage, one pool worker may dispatch and run all tasks within seconds, and hand the unstarted ones back
	// whenever its check fails. That is no busy loop, so each task that it starts excuses the requests that it takes.
	requestsPerTask = 50
)

// flappingBatch records which sessions have run each item. The check lock guards its maps.
type flappingBatch struct {
	*batch
	runs  map[int][]*ops.Conn
	ended map[*ops.Conn]bool
}

// runFlapping pushes items during the faults, and checks that all succeed while the checks keep flapping.
func runFlapping(b *batch) *flappingBatch {
	f := &flappingBatch{batch: b, runs: map[int][]*ops.Conn{}, ended: map[*ops.Conn]bool{}}
	w := b.w

	b.push(0, itemsPerPush)
	for i := range w.Between(1, 3) {
		w.StartService(fmt.Sprint("worker", i), w.Duration(time.Second), f.runWorker)
	}
	for i := 1; i < flappingPushes; i++ {
		await.Sleep(b.ctx, w.Duration(2*sim.FaultWindow/flappingPushes))
		b.push(i*itemsPerPush, (i+1)*itemsPerPush)
	}

	w.Wait()
	w.Eventually(f.unfinished)
	w.Eventually(f.wrongRuns) // a worker may not know yet that its session has expired
	return f
}

// runWorker runs a worker with a flapping check, and restarts it after a failure.
func (f *flappingBatch) runWorker(ctx context.Context, p *sim.Process) {
	latency := p.Duration(40 * time.Millisecond)
	p.AddLatency(latency)
	slots := p.Between(1, 4)
	every := 30*time.Millisecond + latency + p.Duration(100*time.Millisecond)

	p.RestartOnFailure(ctx, func(c *ops.Conn) error {
		// The check lock guards these variables, and p's dice.
		isPassing := false
		var changedAt time.Time

		k := &batchWorker{batch: f.batch, slots: slots, every: every}
		k.health = func(context.Context) (err error) {
			f.w.WithCheckLock(func() {
				if p.Chance(0.25) {
					isPassing = !isPassing
					changedAt = time.Now()
					p.Logf("passes its check: %v", isPassing)
				}
				if !isPassing {
					err = errSickHost
				}
			})
			return err
		}
		k.command = func(item int) (float64, int) {
			p.Logf("runs item %d", item)
			if !isPassing && time.Now().After(changedAt) {
				f.w.Failf("%s has started item %d, although its check fails", p.Name, item)
			}
			if !f.isQueue {
				p.Excuse(requestsPerTask)
			}

			f.runs[item] = append(f.runs[item], c)
			return p.Duration(300 * time.Millisecond).Seconds(), 0
		}

		err := k.work(ctx, c, p.Name)
		f.w.WithCheckLock(func() { f.ended[c] = true })
		return err
	})
}

// unfinished returns "" once every item has succeeded.
func (f *flappingBatch) unfinished() string {
	if f.isQueue {
		n, err := openQueue(f.w, f.w.Operator).Count(f.ctx)
		if err != nil || n != (queue.Counts{}) {
			return fmt.Sprintf("Count() = %+v, %v; want an empty queue", n, err)
		}
		return ""
	}

	s, err := pool.Look(f.ctx, f.w.Operator, "/q")
	if err != nil || s.Done != flappingItems {
		return fmt.Sprintf("Look() = %+v, %v; want %d done tasks", s, err, flappingItems)
	}
	return ""
}

// wrongRuns returns "" if every item has run, and was repeated only after its worker had lost its session.
func (f *flappingBatch) wrongRuns() (text string) {
	f.w.WithCheckLock(func() {
		for item := range flappingItems {
			runs := f.runs[item]
			if len(runs) == 0 {
				text = fmt.Sprintf("item %d is gone, but has not run", item)
				return
			}

			for _, c := range runs[:len(runs)-1] {
				if !f.ended[c] {
					text = fmt.Sprintf("item %d has run %d times, although its earlier worker still has its session", item, len(runs))
				}
			}
		}
	})
	return text
}
