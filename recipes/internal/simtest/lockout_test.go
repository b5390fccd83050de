package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/shard"
)

// handOverTime is the longest time for which a locked-out process may block others.
const handOverTime = time.Minute + 2*sim.SessionTimeout

func idleWorker(ctx context.Context, c *ops.Conn) error {
	return pool.Work(ctx, c, "/p", pool.WorkerOptions{Do: func(context.Context, pool.Job) pool.Ending { return pool.Ending{} }})
}

func TestLockedOutWorkersHandOverTheirTasksAndRejoin(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.Must(pool.Init(ctx, w.Operator, "/p", manyTries))
		names := []string{"a", "b", "c"}
		for _, name := range names {
			w.StartService(name, w.Duration(time.Second), func(ctx context.Context, p *sim.Process) {
				for err := p.RunCommand(ctx, idleWorker); ctx.Err() == nil; err = p.RunCommand(ctx, idleWorker) {
					if errors.Is(err, ops.ErrNoAuth) {
						w.Failf("%s exited with %v, want it to outlast the fault", name, err)
					}
				}
			})
		}

		w.AwaitFaultsOver()
		await.Sleep(ctx, w.Duration(time.Minute))

		healthy := names[:w.Between(0, 2)]
		w.AllowOnly(ctx, "/p", healthy...)
		submit(ctx, w, pool.Task{ID: "1"}, pool.Task{ID: "2"}, pool.Task{ID: "3"})
		await.Sleep(ctx, handOverTime)
		if unmet := hasChildren(ctx, w, "/p/tasks", 0)(); unmet != "" && len(healthy) > 0 {
			w.Failf("%s", unmet)
		}

		w.AllowOnly(ctx, "/p", names...)
		w.Eventually(hasChildren(ctx, w, "/p/done", 3))
		w.Eventually(hasChildren(ctx, w, "/p/workers", 3))
	})
}

func hasChildren(ctx context.Context, w *sim.World, path string, want int) func() string {
	return func() string {
		if names, _, _ := w.Operator.Children(ctx, path); len(names) != want {
			return fmt.Sprintf("%s has the children %q, want %d", path, names, want)
		}
		return ""
	}
}

// The queue is longer than the part in which waiters poll. The semaphore is a container, which the server
// deletes while the waiters stand aside.
func TestLockedOutWaitersLetOthersPassAndRejoin(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		_, err := w.Operator.Create(ctx, "/app", nil, ops.CreateOptions{})
		w.Must(err)
		held, err := recipes.AcquirePermit(ctx, w.Operator, "/app/s", 1, recipes.LockOptions{})
		if w.Must(err); err != nil {
			return
		}

		var names []string
		var last *sim.Process
		for i := range []int{2, 3, 4, 14}[w.Rand.IntN(4)] {
			names = append(names, fmt.Sprint("waiter", i))
			last = w.StartClient(names[i], w.Duration(time.Second), func(ctx context.Context, p *sim.Process) {
				allowErrors(w, p, p.RunCommand(ctx, func(ctx context.Context, c *ops.Conn) error {
					_, err := recipes.AcquirePermit(ctx, c, "/app/s", 1, recipes.LockOptions{})
					return err
				}))
			})
		}

		w.AwaitFaultsOver()
		w.AllowOnly(ctx, "/app", last.Name)
		w.Must(held.Release(ctx))
		if await.Sleep(ctx, handOverTime); !last.Done() {
			w.Failf("%s is still waiting after %v, want it to get the permit", last.Name, handOverTime)
		}

		w.AllowOnly(ctx, "/app", names...)
	})
}

func TestWaitersOutlastUnreadablePermitCount(t *testing.T) { checkWaitersOutlastDenial(t, "/s") }

// The first waiter steps aside, so the second one reaches the front while it cannot create its permit.
func TestWaitersOutlastDeniedPermits(t *testing.T) { checkWaitersOutlastDenial(t, "/s/leases") }

func checkWaitersOutlastDenial(t *testing.T, path string) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		held, err := recipes.AcquirePermit(ctx, w.Operator, "/s", 1, recipes.LockOptions{})
		w.Must(err)

		for _, name := range []string{"a", "b"} {
			w.StartClient(name, 0, func(ctx context.Context, p *sim.Process) {
				if err := p.RunCommand(ctx, func(ctx context.Context, c *ops.Conn) error {
					_, err := recipes.AcquirePermit(ctx, c, "/s", 1, recipes.LockOptions{})
					return err
				}); err != nil {
					w.Failf("AcquirePermit() = %v, want it to outlast the fault", err)
				}
			})
		}

		await.Sleep(ctx, sim.SessionTimeout)
		replaceACL(ctx, w, path, unreadableACL)
		await.Sleep(ctx, handOverTime)
		replaceACL(ctx, w, path, wire.WorldACL())
		w.Must(held.Release(ctx))
	})
}

func TestReadOnlySemaphoreWaiterFailsAtFrontOfQueue(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		_, err := w.Operator.Create(ctx, "/s/leases", nil, ops.CreateOptions{Parents: true}) // an empty container would be deleted
		w.Must(err)
		held, err := recipes.AcquirePermit(ctx, w.Operator, "/s", 1, recipes.LockOptions{})
		w.Must(err)

		for i, want := range []error{nil, ops.ErrNoAuth} { // the first waiter already has its permit znode
			w.StartClient(fmt.Sprint("waiter", i), 0, func(ctx context.Context, p *sim.Process) {
				if err := p.RunCommand(ctx, func(ctx context.Context, c *ops.Conn) error {
					_, err := recipes.AcquirePermit(ctx, c, "/s", 1, recipes.LockOptions{})
					return err
				}); !errors.Is(err, want) {
					w.Failf("AcquirePermit() of %s = %v, want %v", p.Name, err, want)
				}
			})
			await.Sleep(ctx, sim.SessionTimeout)
		}

		replaceACL(ctx, w, "/s/leases", []wire.ACL{{Perms: wire.PermAll &^ wire.PermCreate, Scheme: "world", ID: "anyone"}})
		w.Must(held.Release(ctx))
	})
}

func TestLockedOutLockWaiterFailsOnlyWhenItsTurnHasCome(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		held, err := recipes.Acquire(ctx, w.Operator, "/l", recipes.LockOptions{})
		w.Must(err)

		var released atomic.Bool
		w.StartClient("waiter", 0, func(ctx context.Context, p *sim.Process) {
			err := p.RunCommand(ctx, func(ctx context.Context, c *ops.Conn) error {
				_, err := recipes.Acquire(ctx, c, "/l", recipes.LockOptions{})
				return err
			})
			if !errors.Is(err, ops.ErrNoAuth) || !released.Load() {
				w.Failf("Acquire() = %v, want ErrNoAuth after the release", err)
			}
		})

		await.Sleep(ctx, time.Second)
		w.AllowOnly(ctx, "/")
		await.Sleep(ctx, handOverTime)
		released.Store(true)
		w.Must(held.Release(ctx))
	})
}

func TestLockedOutRecipesKeepTheCallersSession(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		_, err := recipes.Acquire(ctx, w.Operator, "/l", recipes.LockOptions{})
		w.Must(err)

		w.StartService("worker", 0, func(ctx context.Context, p *sim.Process) {
			w.Failf("Work() = %v, want it to keep waiting", p.WithSession(ctx, func(c *ops.Conn) error { return idleWorker(ctx, c) }))
		})
		w.StartService("waiter", 0, func(ctx context.Context, p *sim.Process) {
			w.Failf("Acquire() = %v, want it to keep waiting", p.WithSession(ctx, func(c *ops.Conn) error {
				_, err := recipes.Acquire(ctx, c, "/l", recipes.LockOptions{})
				return err
			}))
		})

		await.Sleep(ctx, 2*time.Second)
		w.AllowOnly(ctx, "/")
		await.Sleep(ctx, 2*handOverTime)
	})
}

func TestLockedOutDispatcherFinishesItsTaskFirst(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		submit(ctx, w, pool.Task{ID: "long"})
		w.StartService("worker", 0, func(ctx context.Context, p *sim.Process) {
			_ = p.RunCommand(ctx, func(ctx context.Context, c *ops.Conn) error {
				return pool.Work(ctx, c, "/p", pool.WorkerOptions{Do: func(task context.Context, _ pool.Job) pool.Ending {
					w.AllowOnly(ctx, "/p/leader")
					w.AllowOnly(ctx, "/p/waiting")
					if !await.Sleep(task, 2*handOverTime) {
						w.Failf("the task was stopped, want it to finish")
					}
					return pool.Ending{}
				}})
			})
		})

		awaitResult(ctx, w, "long", "")
		w.Eventually(hasChildren(ctx, w, "/p/leader", 0))
	})
}

func TestLockedOutShardMemberLeavesOnlyIfIdle(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		var stops atomic.Int32
		for _, name := range []string{"a", "b"} {
			w.StartService(name, 0, func(ctx context.Context, p *sim.Process) {
				w.Failf("Join() = %v, want it to outlast the fault", p.RunCommand(ctx, func(ctx context.Context, c *ops.Conn) error {
					return shard.Join(ctx, c, "/s", []string{"key"}, shard.Options{Name: name, Do: func(ctx context.Context, _ string, _ *recipes.Held) {
						<-ctx.Done()
						stops.Add(1)
					}})
				}))
			})
		}

		await.Sleep(ctx, sim.SessionTimeout)
		stops.Store(0)

		w.AllowOnly(ctx, "/s/members")
		await.Sleep(ctx, handOverTime)
		w.Eventually(hasChildren(ctx, w, "/s/members", 1))

		w.AllowOnly(ctx, "/s/members", "a", "b")
		w.Eventually(hasChildren(ctx, w, "/s/members", 2))
		if n := stops.Load(); n != 0 {
			w.Failf("the job was stopped %d times, want 0", n)
		}
	})
}
