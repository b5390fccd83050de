package simtest_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// The tests in this file change a pool's settings and drain its workers while they run.

func TestRunningWorkerObeysANewOutputLimit(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		setLimit := func(limit int) { w.Must(pool.Init(ctx, w.Operator, "/p", pool.Settings{Output: limit})) }
		task := func(id string) pool.Task { return pool.Task{ID: id, Payload: []byte("0123456789")} }
		setLimit(4)
		startWorker(w, "worker", pool.WorkerOptions{})
		await.Sleep(ctx, 2*time.Second)

		// The second task is assigned before the change, but starts after it.
		submit(ctx, w, task("first"), task("second"))
		await.Sleep(ctx, taskTime/2)
		setLimit(8)
		results, err := pool.Wait(ctx, w.Operator, "/p", []string{"first", "second"}, time.Minute)
		w.Must(err)
		for _, r := range results {
			if want := map[string]string{"first": "6789", "second": "23456789"}[r.Task]; string(r.Output) != want {
				w.Failf("the output of task %s is %q, want %q", r.Task, r.Output, want)
			}
		}

		setLimit(2)
		submit(ctx, w, task("lower"))
		awaitResult(ctx, w, "lower", "89")

		// The worker also learns of a change that it could not read at first.
		_, err = w.Operator.SetACL(ctx, "/p", []ops.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}, ops.Any)
		w.Must(err)
		setLimit(3)
		await.Sleep(ctx, time.Second)
		_, err = w.Operator.SetACL(ctx, "/p", wire.WorldACL(), ops.Any)
		w.Must(err)
		await.Sleep(ctx, 2*time.Minute)
		submit(ctx, w, task("repaired"))
		awaitResult(ctx, w, "repaired", "789")
	})
}

// assignLate moves a waiting task to a worker, like a dispatcher that has not seen the worker's drain yet.
func (b *batch) assignLate(task, worker string) {
	desc, _, err := b.w.Operator.Get(b.ctx, "/q/waiting/"+task)
	b.w.Must(err)
	b.w.Must(b.w.Operator.Delete(b.ctx, "/q/waiting/"+task, ops.Any))
	createZnodes(b.ctx, b.w, desc, "/q/given/"+worker+"/"+task)
}

// No other worker is idle, so the dispatcher does not move the task.
func TestDrainingWorkerReturnsALateAssignment(t *testing.T) {
	runBatch(t, false, func(b *batch) {
		b.push(0, 1)
		k := b.start(2, healthy(3600))
		b.sleep(2)
		close(k.stop)
		b.sleep(1)

		b.push(1, 2)
		b.assignLate("t0001", b.children("/q/workers")[0])
		b.sleep(1)
		b.exactly("waiting tasks", int64(len(b.children("/q/waiting"))), 1)
		b.exactly("jobs", k.starts.Load(), 1)
	})
}

func TestWorkerThatIsStoppedDuringAnOutageKeepsNoNewTask(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		submit(ctx, w, pool.Task{})
		stop := make(chan struct{})
		stopping := w.StartService("stopping", 0, func(ctx context.Context, p *sim.Process) {
			// With the default timeout, the task's lease outlasts an outage in which a request fails.
			c, err := ops.Dial(ctx, ops.Config{Servers: []string{p.Addr()}})
			if w.Must(err); err != nil {
				return
			}
			defer c.Close()

			allowErrors(w, p, pool.Work(ctx, c, "/p", pool.WorkerOptions{Slots: 2, Drain: stop, Do: func(ctx context.Context, _ pool.Job) pool.Ending {
				await.Sleep(ctx, time.Hour)
				return pool.Ending{}
			}}))
		})
		await.Sleep(ctx, 5*time.Second)

		stopping.Disconnect(ops.DefaultConnectTimeout + 3*time.Second)
		await.Sleep(ctx, time.Second)
		close(stop)
		await.Sleep(ctx, time.Minute)

		submit(ctx, w, pool.Task{ID: "new", Payload: []byte("new")})
		await.Sleep(ctx, time.Second)
		startWorker(w, "idle", pool.WorkerOptions{})
		awaitResult(ctx, w, "new", "new")
	}, sim.ResumableSessions)
}

// A worker of the last release returns its tasks only when its drain begins. The operator plays such a worker.
func TestDispatcherMovesALateAssignmentOffADrainingWorker(t *testing.T) {
	runBatch(t, false, func(b *batch) {
		b.push(0, 1)
		const old = "old.00000000"
		profile := []byte(`{"host":"old","pid":1,"slots":2,"drain":true}`)
		_, err := b.w.Operator.Create(b.ctx, "/q/workers/"+old, profile, ops.CreateOptions{Ephemeral: true})
		b.w.Must(err)
		createZnodes(b.ctx, b.w, nil, "/q/given/"+old)
		b.assignLate("t0000", old)

		b.start(1, healthy(0))
		b.atMost("seconds until the task has finished", b.finish(1), 2)
	})
}

func TestDrainingWorkersDoNotSlowTheDispatcher(t *testing.T) {
	runBatch(t, false, func(b *batch) {
		b.push(0, 9)
		dispatcher := b.start(9, func(item int) (float64, int) {
			if item < 9 {
				return 3600, 0
			}
			return 0, 0
		})
		b.sleep(2)
		b.start(1, healthy(0))

		readsForTasks := func(from int) int64 {
			dispatcher.TakeLoad()
			for i := from; i < from+10; i++ {
				b.push(i, i+1)
				b.sleep(1)
			}
			return int64(dispatcher.TakeLoad().Reads)
		}
		before := readsForTasks(10)
		close(dispatcher.stop)
		b.sleep(1)
		b.atMost("reads of the dispatcher during the drain", readsForTasks(20), before+9)
	})
}

// startRejoiningWorker starts a worker whose tasks last an hour. It continues with a new session after losing one, as
// 'pool worker' does.
func startRejoiningWorker(w *sim.World, starts *atomic.Int64) *sim.Process {
	return w.StartService("worker", 0, func(ctx context.Context, p *sim.Process) {
		opts := pool.WorkerOptions{Name: p.Name, Do: func(ctx context.Context, _ pool.Job) pool.Ending {
			starts.Add(1)
			await.Sleep(ctx, time.Hour)
			return pool.Ending{}
		}}
		allowErrors(w, p, p.RetryOnExpiry(ctx, func(c *ops.Conn) error { return pool.Work(ctx, c, "/p", opts) }))
	})
}

func TestWorkerRejoinsAfterAnExpiryUnlessItWasDrained(t *testing.T) {
	t.Parallel()
	for _, isDrained := range []bool{true, false} {
		t.Run(fmt.Sprint("drained=", isDrained), func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				var starts atomic.Int64
				submit(ctx, w, pool.Task{})
				worker := startRejoiningWorker(w, &starts)
				await.Sleep(ctx, 2*time.Second)

				wantStarts := int64(2)
				if isDrained {
					wantStarts = 1
					w.Schedule(0, func(ctx context.Context) { w.Must((&pool.Drainer{Path: "/p"}).Drain(ctx, w.Operator, time.Minute)) })
				}
				await.Sleep(ctx, time.Second)
				worker.Expire(ctx)
				await.Sleep(ctx, time.Minute)

				if worker.Done() != isDrained || starts.Load() != wantStarts {
					w.Failf("the worker has exited: %v, after %d starts; want %v and %d", worker.Done(), starts.Load(), isDrained, wantStarts)
				}
			})
		})
	}
}

// On ClickHouse Keeper, a worker that has reconnected is listed twice until its old session expires.
func TestDrainByNameReachesAWorkerThatIsListedTwice(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		worker := startRejoiningWorker(w, new(atomic.Int64))
		await.Sleep(ctx, time.Second)

		orphan := "/p/workers/worker." + strings.Repeat("0", 8) // sorts before the worker's own znode
		_, err := w.Operator.Create(ctx, orphan, []byte(`{"slots":1}`), ops.CreateOptions{Ephemeral: true})
		w.Must(err)
		w.Schedule(sim.SessionTimeout, func(ctx context.Context) { w.Must(w.Operator.Delete(ctx, orphan, ops.Any)) })

		w.Must((&pool.Drainer{Path: "/p", Workers: []string{"worker"}}).Drain(ctx, w.Operator, time.Minute))
		if !worker.Done() {
			w.Failf("Drain has returned, but the worker still runs")
		}
	})
}
