package waitreason

import (
	"cmp"
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/statusline"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// IdleWorker tells the user of a terminal why a worker runs no job. It prints each reason once, as an ordinary line,
// because a status line could erase the output of a job.
type IdleWorker struct {
	Conn   atomic.Pointer[ops.Conn] // the worker's current connection
	reason func(context.Context, *ops.Conn) (string, error)

	started, ended atomic.Int64 // numbers of jobs
}

// Report changes job so that its runs are counted, and passes reasons to notice until stop is called. It does nothing if
// stderr is not a terminal or quiet is set. The reason is read once per idle period, so an idle worker does not poll.
func (w *IdleWorker) Report(stderr io.Writer, quiet bool, job *runner.Command, notice func(string)) (stop func()) {
	terminal, ok := statusline.AsTerminal(stderr)
	if quiet || !ok {
		return func() {}
	}

	w.countRuns(job)

	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		printed, explainedAt := make(map[string]bool), int64(-1)
		for ended := w.ended.Load(); await.Sleep(ctx, ShowDelay); ended = w.ended.Load() {
			conn, began := w.Conn.Load(), time.Now()
			if w.started.Load() != ended || ended == explainedAt || conn == nil || statusline.IsBackgroundJob(terminal) {
				continue
			}

			text, err := w.reason(ctx, conn)
			explainedAt = ended
			if err == nil && !printed[text] && w.started.Load() == ended {
				printed[text] = true
				notice(render.Escape(text))
			}
			await.Sleep(ctx, 20*time.Since(began)) // a large backlog is expensive to read
		}
	})

	return func() {
		cancel()
		wg.Wait()
	}
}

func (w *IdleWorker) countRuns(job *runner.Command) {
	onStart := job.OnStart
	job.OnStart = func() func(bool, error) {
		w.started.Add(1)
		onEnd := func(bool, error) {}
		if onStart != nil {
			onEnd = onStart()
		}
		return func(interrupted bool, err error) {
			onEnd(interrupted, err)
			w.ended.Add(1)
		}
	}
}

// IdleInQueue returns an IdleWorker for a queue.
func IdleInQueue(at queue.Place) *IdleWorker {
	return &IdleWorker{reason: func(ctx context.Context, conn *ops.Conn) (string, error) {
		q, err := queue.Open(conn, at)
		if err != nil {
			return "", err
		}
		switch n, err := q.Count(ctx); {
		case n.Items == 0:
			return "waiting for items in the empty queue " + at.Path, err
		case n.Delayed > 0:
			return "waiting for delayed items or retries in " + at.Path, err
		default:
			return "waiting for other workers to process the items in " + at.Path, err
		}
	}}
}

// IdleInPool returns an IdleWorker for a pool.
func IdleInPool(path string) *IdleWorker {
	return &IdleWorker{reason: func(ctx context.Context, conn *ops.Conn) (string, error) {
		tasks, err := countChildren(ctx, conn, ops.Join(path, recipelayout.PoolTasks))
		if err != nil || tasks == 0 {
			return "waiting for tasks in the empty pool " + path, err
		}

		backlog, err := ReadBacklog(ctx, conn, path)
		if err != nil {
			return "", err
		}
		obstacle, _ := backlog.obstacle(nil)
		return "waiting in " + path + ": " + cmp.Or(obstacle, "other workers are running tasks"), nil
	}}
}
