package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

const taskTime = time.Second

// startWorker starts a worker that returns each task's payload as its output. A task with the payload "bad" fails
// permanently.
func startWorker(w *sim.World, name string, opts pool.WorkerOptions) *sim.Process {
	opts.Name = name
	return w.StartService(name, w.Duration(time.Second), func(ctx context.Context, p *sim.Process) {
		opts.OnMessage = func(line string) { p.Logf("says: %s", line) }
		opts.Do = func(ctx context.Context, j pool.Job) pool.Ending {
			p.Logf("runs %s with %s", j.Task, j.Payload)
			await.Sleep(ctx, taskTime)
			if string(j.Payload) == "bad" {
				return pool.Ending{Code: 65}
			}
			return pool.Ending{Output: j.Payload}
		}
		p.RestartOnFailure(ctx, func(c *ops.Conn) error { return pool.Work(ctx, c, "/p", opts) })
	})
}

// manyTries allows enough attempts that worker crashes never make a task fail permanently.
var manyTries = pool.Settings{Tries: 100}

func submit(ctx context.Context, w *sim.World, tasks ...pool.Task) {
	_, err := pool.Submit(ctx, w.Operator, "/p", tasks)
	w.Must(err)
}

// awaitResult waits for the task to finish and checks its output.
func awaitResult(ctx context.Context, w *sim.World, id, output string) {
	results, err := pool.Wait(ctx, w.Operator, "/p", []string{id}, 3*time.Minute)
	if err != nil || string(results[0].Output) != output {
		w.Failf("Wait(%v) = %+v, %v; want the output %q", id, results, err, output)
	}
}

func TestPoolRunsExactlyTheSubmittedTasks(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.Must(pool.Init(ctx, w.Operator, "/p", manyTries))
		w.MaybeRevokePermission("/p/waiting", "/p/tasks", "/p/done", "/p/given", "/p/leader")
		for i := range w.Between(1, 3) {
			startWorker(w, fmt.Sprint("worker", i), pool.WorkerOptions{Slots: w.Between(1, 2)})
		}

		submit(ctx, w, pool.Task{ID: "used", Payload: []byte("used")})
		submitted, rejected := []string{"used"}, []string{}

		for i := range 2 {
			w.StartClient(fmt.Sprint("submitter", i), w.Duration(10*time.Second), func(ctx context.Context, p *sim.Process) {
				a, b := p.Name+"a", p.Name+"b"
				batch := []pool.Task{{ID: a, Payload: []byte(a)}, {ID: b, Payload: []byte(b), After: []string{a}}}
				if p.Chance(0.4) {
					batch = slices.Insert(batch, 0, pool.Task{ID: "used", Payload: []byte("another")})
				}

				err := p.WithSession(ctx, func(c *ops.Conn) error {
					_, err := pool.Submit(maybeOneShot(ctx, p), c, "/p", batch)
					return err
				})
				w.WithCheckLock(func() {
					if err == nil {
						submitted = append(submitted, a, b)
					} else if !errors.Is(err, ops.ErrOutcomeUnknown) {
						rejected = append(rejected, a, b)
					}
				})
			})
		}

		w.Wait()
		for _, id := range submitted {
			awaitResult(ctx, w, id, id)
		}
		for _, id := range rejected {
			if _, err := pool.Wait(ctx, w.Operator, "/p", []string{id}, time.Second); !errors.Is(err, ops.ErrNoNode) {
				w.Failf("Wait(%v) returned %v, want ErrNoNode because Submit rejected the task", id, err)
			}
		}
	})
}

func TestPoolLosesNoTaskWhenUrgentTasksArrive(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.Must(pool.Init(ctx, w.Operator, "/p", manyTries))
		for i := range w.Between(1, 3) {
			startWorker(w, fmt.Sprint("worker", i), pool.WorkerOptions{Slots: w.Between(1, 2)})
		}

		var ids []string
		for priority := 3; priority >= 0; priority-- {
			for i := range 1 + 2*priority {
				id := fmt.Sprint("p", priority, "-", i)
				submit(ctx, w, pool.Task{ID: id, Payload: []byte(id), Priority: priority})
				ids = append(ids, id)
			}
			await.Sleep(ctx, w.Duration(2*taskTime))
		}

		for _, id := range ids {
			awaitResult(ctx, w, id, id)
		}
	})
}

func TestConcurrentSubmitDoesNotOverwritePoolSettings(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		var initErr error
		w.StartClient("init", w.Duration(10*time.Millisecond), func(ctx context.Context, p *sim.Process) {
			initErr = p.WithSession(ctx, func(c *ops.Conn) error { return pool.Init(ctx, c, "/p", pool.Settings{Tries: 1}) })
		})
		for i := range 2 {
			w.StartClient(fmt.Sprint("submitter", i), w.Duration(10*time.Millisecond), func(ctx context.Context, p *sim.Process) {
				_ = p.WithSession(ctx, func(c *ops.Conn) error { // ignore the error, because the test checks only the pool's settings
					_, err := pool.Submit(ctx, c, "/p", []pool.Task{{}})
					return err
				})
			})
		}

		w.Wait()
		if data, _, _ := w.Operator.Get(ctx, "/p"); initErr == nil && !strings.Contains(string(data), `"tries":1,`) {
			w.Failf("pool settings = %s, want the single attempt that Init configured", data)
		}
	})
}

// The test cancels a task and submits a new task with the same ID. The result must come from the new task.
func TestPoolDistinguishesResubmittedTaskWithSameID(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.Must(pool.Init(ctx, w.Operator, "/p", manyTries))
		processes := []*sim.Process{
			startWorker(w, "dispatcher", pool.WorkerOptions{}),
			startWorker(w, "worker", pool.WorkerOptions{Tags: []string{"t"}, NeverLead: true}),
		}

		oldTag := []string{"t", "t", "nobody"}[w.Rand.IntN(3)]
		submit(ctx, w, pool.Task{ID: "job", Payload: []byte("old"), Tags: []string{oldTag}})
		await.Sleep(ctx, w.Duration(2*time.Second))
		w.AwaitQuiet(ctx)
		processes[w.Rand.IntN(2)].Stall(w.Duration(3 * time.Second))

		w.Logf("the operator cancels the task, deletes its result, and submits a new task with the same ID")
		if err := pool.Cancel(ctx, w.Operator, "/p", []string{"job"}); !errors.Is(err, ops.ErrNoNode) {
			w.Must(err)
		}
		results, err := pool.Wait(ctx, w.Operator, "/p", nil, 0)
		w.Must(err)
		_, err = pool.Forget(ctx, w.Operator, "/p", results)
		w.Must(err)

		submit(ctx, w, pool.Task{ID: "job", Payload: []byte("new"), Tags: []string{"t"}})
		awaitResult(ctx, w, "job", "new")
	})
}

// The test deletes the znode that stores a waiting task's payload. The worker pool must go on to run other tasks, and
// must leave no task unfinished.
func TestPoolKeepsWorkingAfterPayloadIsDeleted(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.Must(pool.Init(ctx, w.Operator, "/p", manyTries))
		first := pool.Task{ID: "first", Payload: []byte([]string{"bad", "good"}[w.Rand.IntN(2)])}
		submit(ctx, w, first, pool.Task{ID: "second", After: []string{"first"}})
		w.Must(w.Operator.Delete(ctx, "/p/tasks/second", ops.Any))

		startWorker(w, "worker", pool.WorkerOptions{})
		await.Sleep(ctx, w.Duration(10*time.Second))

		submit(ctx, w, pool.Task{ID: "other", Payload: []byte("other")})
		awaitResult(ctx, w, "other", "other")

		w.Eventually(func() string {
			if s, _ := pool.Look(ctx, w.Operator, "/p"); s.Waiting+s.Ready+s.Running > 0 {
				return fmt.Sprintf("pool status = %+v, want no unfinished tasks", s)
			}
			return ""
		})
	})
}

// While a client waits for a task, the test cancels the task and deletes its result. The client must get either the
// result or an error, never an empty list.
func TestWaitingForTaskReturnsResultOrErrorIfTaskIsCanceledAndDeleted(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		submit(ctx, w, pool.Task{ID: "job"})

		waiter := w.StartClient("waiter", 0, func(ctx context.Context, p *sim.Process) {
			wait := pool.Waiter{Path: "/p"}
			var results []pool.Result
			p.RestartOnFailure(ctx, func(c *ops.Conn) (err error) {
				if results, err = wait.Wait(ctx, c, 0); err == nil && len(results) == 0 {
					w.Failf("the only task is dead, and the waiter reports neither a result nor an error")
				}
				if errors.Is(err, ops.ErrNoNode) {
					return nil
				}
				return err
			})
		})

		awaitIdle(ctx, waiter)
		await.Sleep(ctx, w.Duration(sim.FaultWindow))

		w.Logf("the operator cancels the task, and soon forgets it")
		w.Must(pool.Cancel(ctx, w.Operator, "/p", []string{"job"}))
		await.Sleep(ctx, w.Duration(time.Second))
		_, err := pool.Forget(ctx, w.Operator, "/p", []pool.Result{{Task: "job", State: "dead"}})
		w.Must(err)
	})
}
