package simtest_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
)

// The tests in this file check what a worker does while its health check fails, and that it does none of that while
// the check passes.

var errSickHost = errors.New("the disk is full")

// checkedWorker is a worker whose health check runs every second.
type checkedWorker struct {
	*batchWorker
	isSick atomic.Bool
	checks atomic.Int64
}

// startChecked starts a worker whose check passes or fails from the start.
func (b *batch) startChecked(isSick bool, slots int, c command) *checkedWorker {
	k := &checkedWorker{}
	k.isSick.Store(isSick)
	k.batchWorker = b.launch(&batchWorker{slots: slots, command: c, every: time.Second, health: k.check})
	return k
}

func (k *checkedWorker) check(context.Context) error {
	k.checks.Add(1)
	if k.isSick.Load() {
		return errSickHost
	}
	return nil
}

// setSick changes the result of the check, and waits until exactly one check has had that result.
func (k *checkedWorker) setSick(isSick bool) {
	k.isSick.Store(isSick)
	before := k.checks.Load()
	k.batch.until("the next check has run", func() bool { return k.checks.Load() > before })
	await.Sleep(k.batch.ctx, 250*time.Millisecond) // for the worker's requests
}

// failingWorkers returns the number of workers whose znodes mark them as failing.
func (b *batch) failingWorkers() (n int64) {
	for _, name := range b.children("/q/workers") {
		data, _, err := b.w.Operator.Get(b.ctx, "/q/workers/"+name)
		b.w.Must(err)
		if strings.Contains(string(data), "failing") {
			n++
		}
	}
	return n
}

func (b *batch) children(path string) []string {
	names, _, err := b.w.Operator.Children(b.ctx, path)
	b.w.Must(err)
	return names
}

func (b *batch) exactly(what string, got, want int64) {
	if got != want {
		b.w.Failf("%s: got %d, want %d", what, got, want)
	}
}

// runBatch runs a scenario without faults on a queue or a pool.
func runBatch(t *testing.T, isQueue bool, scenario func(*batch)) {
	testkind.Unix(t, "queue workers")
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		if isQueue {
			createZnodes(ctx, w, nil, "/q/entries", "/q/taken", "/q/idle")
		}
		scenario(&batch{t: t, ctx: ctx, w: w, isQueue: isQueue, tries: queue.DefaultTries})
	})
}

func onQueueAndPool(t *testing.T, scenario func(*batch)) {
	t.Parallel()
	t.Run("queue", func(t *testing.T) { runBatch(t, true, scenario) })
	t.Run("pool", func(t *testing.T) { runBatch(t, false, scenario) })
}

func TestWorkerTakesNothingBeforeItsFirstCheckPasses(t *testing.T) {
	onQueueAndPool(t, func(b *batch) {
		b.push(0, 3)
		k := b.launch(&batchWorker{slots: 3, command: healthy(0), health: func(ctx context.Context) error {
			await.Sleep(ctx, 5*time.Second)
			return nil
		}})

		b.sleep(4)
		b.exactly("jobs during the first check", k.starts.Load(), 0)
		b.exactly("failing workers during the first check", b.failingWorkers(), 0)

		b.sleep(2)
		b.exactly("jobs after the first check", k.starts.Load(), 3)
		b.exactly("messages and warnings", b.messages.Load()+k.warnings.Load(), 0)
	})
}

func TestOneFailedCheckPausesAndOnePassResumes(t *testing.T) {
	onQueueAndPool(t, func(b *batch) {
		k := b.startChecked(false, 2, healthy(20))
		b.push(0, 1)
		b.sleep(3)
		b.exactly("jobs while the check passes", k.starts.Load(), 1)
		b.exactly("failing workers while the check passes", b.failingWorkers(), 0)

		k.setSick(true)
		b.exactly("failing workers after one failure", b.failingWorkers(), 1)
		b.push(1, 3)

		b.sleep(30)
		b.exactly("jobs while the check fails", k.starts.Load(), 1)
		b.exactly("jobs that have finished during the pause", b.done.Load(), 1)

		k.setSick(false)
		b.exactly("jobs after one pass", k.starts.Load(), 3)
		b.exactly("failing workers after one pass", b.failingWorkers(), 0)
		b.exactly("messages", b.messages.Load(), 2)
		b.exactly("warnings", k.warnings.Load(), 0)
	})
}

func TestPauseBeforeTheFirstPassIsOneWarning(t *testing.T) {
	onQueueAndPool(t, func(b *batch) {
		k := b.startChecked(true, 1, healthy(0))
		b.sleep(10)
		b.exactly("warnings", k.warnings.Load(), 1)
		b.exactly("messages", b.messages.Load(), 0)
		b.exactly("failing workers", b.failingWorkers(), 1)
	})
}

func TestHangingCheckPausesTheWorker(t *testing.T) {
	onQueueAndPool(t, func(b *batch) {
		var calls atomic.Int64
		k := b.launch(&batchWorker{slots: 1, command: healthy(0), every: time.Second, health: func(context.Context) error {
			if calls.Add(1) > 1 {
				<-b.ctx.Done()
			}
			return nil
		}})

		b.sleep(9)
		b.push(0, 1)
		b.sleep(3)
		b.exactly("jobs before the timeout", k.starts.Load(), 1)

		b.push(1, 2)
		b.sleep(30)
		b.exactly("jobs after the timeout", k.starts.Load(), 1)
		b.exactly("checks", calls.Load(), 2)

		close(k.stop)
		b.atMost("seconds until the worker has exited", b.until("the worker has exited", k.Done), 3)
	})
}

// The paused worker is the first idle consumer of the queue, or the dispatcher of the pool.
func TestPausedWorkerDelaysNoNewItem(t *testing.T) {
	onQueueAndPool(t, func(b *batch) {
		k := b.startChecked(false, 1, healthy(0))
		peer := b.start(1, healthy(0))
		k.setSick(true)

		b.push(0, 5)
		b.sleep(1)
		b.exactly("jobs of the healthy worker", peer.starts.Load(), 5)
	})
}

func TestRetryWaitsOnlyForAWorkerWhoseCheckPasses(t *testing.T) {
	failsTwice := func() command {
		runs := 0
		return func(int) (float64, int) {
			runs++
			if runs <= 2 {
				return 0, 1
			}
			return 0, 0
		}
	}

	onQueueAndPool(t, func(b *batch) {
		b.push(-1, 0)
		busy := b.startChecked(false, 1, healthy(600))
		b.sleep(1)

		b.start(1, failsTwice())
		b.push(0, 1)
		b.sleep(30)
		b.exactly("items that are done while a healthy worker has the turn", b.done.Load(), 0)

		busy.setSick(true)
		b.atMost("seconds until the retry has succeeded", b.finish(1), 5)
	})
}

// A recovered check must not hide that the worker's jobs fail, nor the other way round.
func TestFailingMarkHasTwoIndependentCauses(t *testing.T) {
	onQueueAndPool(t, func(b *batch) {
		b.start(1, healthy(1))
		isRepaired := false
		k := b.startChecked(false, 1, func(int) (float64, int) {
			if isRepaired {
				return 5, 0
			}
			return 0, 1
		})
		b.push(0, 10)
		b.until("the worker backs off", func() bool { return b.backoffReports.Load() > 0 })
		b.finish(10)

		k.setSick(true)
		k.setSick(false)
		b.exactly("failing workers after the check has recovered", b.failingWorkers(), 1)
		b.exactly("reports of the backoff", b.backoffReports.Load(), 1)

		b.w.WithCheckLock(func() { isRepaired = true })
		before := k.starts.Load()
		b.push(10, 100)
		b.until("the worker has started a job", func() bool { return k.starts.Load() > before })

		k.setSick(true)
		b.sleep(10)
		b.exactly("failing workers after the job has succeeded", b.failingWorkers(), 1)

		k.setSick(false)
		b.exactly("failing workers without a cause", b.failingWorkers(), 0)
	})
}

func TestFailingMarkIsStoredAfterARefusal(t *testing.T) {
	onQueueAndPool(t, func(b *batch) {
		k := b.startChecked(false, 1, healthy(20))
		b.push(0, 1)
		b.sleep(1)

		node := "/q/workers/" + b.children("/q/workers")[0]
		replaceACL(b.ctx, b.w, node, []wire.ACL{{Perms: wire.PermAll &^ wire.PermWrite, Scheme: "world", ID: "anyone"}})
		k.setSick(true)
		b.sleep(3)

		replaceACL(b.ctx, b.w, node, wire.WorldACL())
		b.finish(1)
		b.exactly("failing workers", b.failingWorkers(), 1)
		b.exactly("jobs", k.starts.Load(), 1)
	})
}

func TestPausedWorkerStopsOnRequest(t *testing.T) {
	onQueueAndPool(t, func(b *batch) {
		b.push(0, 1)
		k := b.startChecked(true, 1, healthy(0))
		b.sleep(3)

		close(k.stop)
		b.atMost("seconds until the worker has exited", b.until("the worker has exited", k.Done), 0)
		b.exactly("registered workers", int64(len(b.children("/q/workers"))), 0)
	})
}

func TestPausedWorkerExitsOnlyWhenNoWorkRemains(t *testing.T) {
	onQueueAndPool(t, func(b *batch) {
		b.untilEmpty = true
		b.push(0, 3)
		k := b.startChecked(true, 1, healthy(0))
		b.sleep(60)

		b.start(3, func(item int) (float64, int) { return float64(30 - 10*item), 0 }) // the last item finishes first
		b.sleep(29)
		if k.Done() {
			b.w.Failf("the paused worker has exited, although an item is still running")
		}

		b.finish(3)
		b.atMost("seconds until the worker has exited", b.until("the worker has exited", k.Done), 7)
		b.exactly("jobs of the paused worker", k.starts.Load(), 0)
	})
}

func TestPausedPoolWorkerReturnsItsUnstartedTasks(t *testing.T) {
	runBatch(t, false, func(b *batch) {
		k := b.startChecked(false, 1, healthy(600))
		b.push(0, 3)
		b.sleep(5)
		b.exactly("waiting tasks while the check passes", int64(len(b.children("/q/waiting"))), 0)

		k.setSick(true)
		s, err := pool.Look(b.ctx, b.w.Operator, "/q")
		b.w.Must(err)
		if err != nil {
			return
		}
		b.exactly("waiting tasks", int64(s.Waiting), 2)
		b.exactly("running tasks", int64(s.Running), 1)
		b.exactly("slots", int64(s.Workers[0].Slots), 0)
	})
}

// The worker may get a returned task's ID again before it has noticed that the task was gone. Only the version of
// given/WORKER then makes it reread the payload.
func TestPausedPoolWorkerVersionsTheReturnOfItsTasks(t *testing.T) {
	runBatch(t, false, func(b *batch) {
		k := b.startChecked(false, 1, healthy(20))
		b.push(0, 3)
		b.sleep(5)

		given := "/q/given/" + b.children("/q/workers")[0]
		before, err := b.w.Operator.Stat(b.ctx, given)
		b.w.Must(err)

		k.setSick(true)
		after, err := b.w.Operator.Stat(b.ctx, given)
		b.w.Must(err)
		b.exactly("increments of the version", int64(after.Version-before.Version), 1)

		// The new version must not cost the running task its result.
		k.setSick(false)
		b.finish(3)
		b.exactly("jobs", k.starts.Load(), 3)
	})
}

// A slow dispatcher assigns a task before it learns of the pause.
func TestPausedPoolWorkerReturnsALateAssignment(t *testing.T) {
	runBatch(t, false, func(b *batch) {
		k := b.startChecked(true, 1, healthy(0))
		b.push(0, 1)
		b.sleep(1)

		b.assignLate("t0000", b.children("/q/workers")[0])
		b.sleep(1)
		b.exactly("waiting tasks", int64(len(b.children("/q/waiting"))), 1)
		b.exactly("jobs", k.starts.Load(), 0)
	})
}

func TestPausedPoolWorkerCanBeDrained(t *testing.T) {
	runBatch(t, false, func(b *batch) {
		b.push(0, 1)
		k := b.startChecked(true, 1, healthy(0))

		b.w.Must((&pool.Drainer{Path: "/q"}).Drain(b.ctx, b.w.Operator, time.Second))
		b.until("the worker has exited", k.Done)
	})
}
