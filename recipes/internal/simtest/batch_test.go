package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/meter"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// batch runs numbered items on the real workers of a queue or a pool, and counts the outcomes.
type batch struct {
	t          *testing.T
	ctx        context.Context
	w          *sim.World
	isQueue    bool
	tries      int
	untilEmpty bool // applies to the workers that start later

	workers                []*batchWorker
	done, failed, messages atomic.Int64
	backoffReports         atomic.Int64 // number of times that a worker has reported itself as failing
}

// command returns the duration in seconds and the exit code of a run. Calls are serialized.
type command func(item int) (seconds float64, code int)

// processStartTime is added to the duration of each command.
const processStartTime = 20 * time.Millisecond

// batchWorker is a worker of a batch. It poses as its command's stdin, where runSimulatedCommand finds it.
type batchWorker struct {
	*sim.Process
	io.Reader

	batch   *batch
	command command
	stop    chan struct{} // closing it has the effect of SIGTERM
	starts  atomic.Int64

	slots      int
	untilEmpty bool
	health     func(context.Context) error
	every      time.Duration
	warnings   atomic.Int64 // counted only if health is set
}

func runSimulatedCommand(ctx context.Context, a job.Attempt) job.Result {
	k := a.Command.Stdin.(*batchWorker)
	item, _ := strconv.Atoi(string(a.Item.Data))
	var seconds float64
	var code int
	k.batch.w.WithCheckLock(func() { seconds, code = k.command(item) })

	k.starts.Add(1)
	switch {
	case !await.Sleep(ctx, processStartTime+time.Duration(seconds*float64(time.Second))):
		return job.Result{Verdict: job.Cancelled, Code: 1}
	case code == 0:
		k.batch.done.Add(1)
	default:
		k.batch.failed.Add(1)
	}
	return job.Result{Verdict: job.VerdictOf(code), Code: code, Ran: true}
}

// start starts a worker and gives it time to join. The first worker of a pool is its dispatcher.
func (b *batch) start(slots int, c command) *batchWorker {
	return b.launch(&batchWorker{slots: slots, command: c})
}

// launch is like start, for a worker that has further options.
func (b *batch) launch(k *batchWorker) *batchWorker {
	k.batch = b
	k.stop = make(chan struct{})
	k.untilEmpty = b.untilEmpty

	k.Process = b.w.StartService(fmt.Sprint("worker", len(b.workers)), 0, func(ctx context.Context, p *sim.Process) {
		err := p.WithSession(ctx, func(c *ops.Conn) error { return k.work(ctx, c, p.Name) })
		if err != nil && !errors.Is(err, queue.ErrDeadLetter) { // the scenarios count the dead letters themselves
			b.w.Failf("%s: Work returned %v, want no error", p.Name, err)
		}
	})

	b.workers = append(b.workers, k)
	await.Sleep(b.ctx, 100*time.Millisecond)
	return k
}

// work runs the worker on one session.
func (k *batchWorker) work(ctx context.Context, c *ops.Conn, name string) error {
	b := k.batch
	program, err := os.Executable() // must exist, but does not run
	b.w.Must(err)
	cmd := runner.Command{Argv: []string{program}, Stdin: k, NoGuard: true}

	var onWarning func(string)
	if k.health != nil {
		onWarning = func(string) { k.warnings.Add(1) }
	}

	if b.isQueue {
		return openQueue(b.w, c).Work(ctx, cmd, queue.WorkOptions{
			Jobs:       k.slots,
			Tries:      b.tries,
			UntilEmpty: k.untilEmpty,
			Stop:       k.stop,
			Health:     k.health,
			Every:      k.every,
			OnMessage:  b.countMessage,
			OnWarning:  onWarning,
		})
	}
	return pool.Work(ctx, c, "/q", pool.WorkerOptions{
		Name:       name,
		Slots:      k.slots,
		UntilEmpty: k.untilEmpty,
		Do:         pool.Command(cmd),
		Drain:      k.stop,
		Health:     k.health,
		Every:      k.every,
		OnMessage:  b.countMessage,
		OnWarning:  onWarning,
	})
}

func (b *batch) startSeveral(workers, slots int, c command) {
	for range workers {
		b.start(slots, c)
	}
}

// startBusy starts a worker with one slot, and gives it an item that takes the given time. The worker runs c for
// all other items.
func (b *batch) startBusy(seconds float64, c command) *batchWorker {
	b.push(-1, 0)
	k := b.start(1, func(item int) (float64, int) {
		if item < 0 {
			return seconds, 0
		}
		return c(item)
	})
	b.sleep(2)
	return k
}

func (b *batch) countMessage(line string) {
	b.messages.Add(1)
	if line == job.StandingMessage(true) {
		b.backoffReports.Add(1)
	}
}

// push adds the items in the range [from, to).
func (b *batch) push(from, to int) {
	var items []string
	var tasks []pool.Task
	for i := from; i < to; i++ {
		items = append(items, strconv.Itoa(i))
		tasks = append(tasks, pool.Task{ID: fmt.Sprintf("t%04d", i), Payload: []byte(strconv.Itoa(i)), Tries: b.tries})
	}

	if b.isQueue {
		pushItems(b.ctx, b.w, items...)
		return
	}
	_, err := pool.Submit(b.ctx, b.w.Operator, "/q", tasks)
	b.w.Must(err)
}

func (b *batch) sleep(seconds int) { await.Sleep(b.ctx, time.Duration(seconds)*time.Second) }

// until waits for a condition, and returns the number of seconds that it has waited.
func (b *batch) until(what string, isMet func() bool) int64 {
	began := time.Now()
	for !isMet() && await.Sleep(b.ctx, 250*time.Millisecond) {
		if time.Since(began) > 10*time.Minute {
			b.w.Failf("timed out waiting until %s", what)
		}
	}
	return int64(time.Since(began).Round(time.Second).Seconds())
}

// finish waits until n items are done or dead, and returns the number of seconds that it has waited.
func (b *batch) finish(n int64) int64 {
	return b.until("the items have finished", func() bool { return b.done.Load()+b.dead() >= n })
}

func (b *batch) dead() int64 {
	stat, _, err := b.w.Operator.Exists(b.ctx, "/q/dead")
	b.w.Must(err)
	return int64(stat.NumChildren)
}

// loadDuring waits for the given time, and returns the workers' traffic during that time.
func (b *batch) loadDuring(seconds int) (sum meter.Load) {
	for _, k := range b.workers {
		k.TakeLoad()
	}
	b.sleep(seconds)
	for _, k := range b.workers {
		sum = sum.Plus(k.TakeLoad())
	}
	return sum
}

func (b *batch) atMost(what string, got, limit int64) {
	b.t.Helper()
	b.score(got <= limit, fmt.Sprintf("%s: got %d, want at most %d", what, got, limit))
}

func (b *batch) atLeast(what string, got, limit int64) {
	b.t.Helper()
	b.score(got >= limit, fmt.Sprintf("%s: got %d, want at least %d", what, got, limit))
}

func (b *batch) score(isMet bool, line string) {
	b.t.Helper()
	if b.t.Log(line); !isMet {
		b.t.Fail()
	}
}
