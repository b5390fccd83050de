package simtest_test

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/recipes/shard"
)

var leaseBudget = leasetime.Budget{Timeout: sim.SessionTimeout}

// withOneSession runs f on the session of a single process, whose round trips take at least latency.
func withOneSession(t *testing.T, latency time.Duration, f func(context.Context, *sim.World, *sim.Process, *ops.Conn)) {
	sim.RunWithoutFaults(t, func(_ context.Context, w *sim.World) {
		w.StartClient("holder", 0, func(ctx context.Context, p *sim.Process) {
			p.AddLatency(latency)
			w.Must(p.WithSession(ctx, func(c *ops.Conn) error {
				f(ctx, w, p, c)
				return nil
			}))
		})
	})
}

// A server that is cut off from the quorum still replies, while the other servers expire the session.
func TestOnlyAcknowledgedWritesExtendTheLease(t *testing.T) {
	const latency = 100 * time.Millisecond
	withOneSession(t, latency, func(ctx context.Context, w *sim.World, p *sim.Process, c *ops.Conn) {
		requested := time.Now().Add(-latency)
		createZnodes(ctx, w, nil, "/denied")
		w.AllowOnly(ctx, "/denied")

		for _, k := range []struct {
			name string
			send func()
		}{
			{"pings", func() {}},
			{"a read", func() { c.Get(ctx, "/") }},
			{"a sync", func() { c.Sync(ctx, "/") }},
			{"a denied write", func() { c.Set(ctx, "/denied", nil, ops.Any) }},
			{"a reconnect", c.Cut},
		} {
			k.send()
			await.Sleep(ctx, sim.SessionTimeout)
			if got, want := c.Elapsed(), time.Since(requested); got < want {
				w.Failf("Elapsed() = %v after %s, want at least %v", got, k.name, want)
			}
		}

		w.Must(c.Confirm(ctx, "/"))
		if !c.Steady() {
			w.Failf("Steady() = false after a heartbeat, want true")
		}

		const delay = 2 * time.Second
		p.Stall(delay)
		w.Must(c.Confirm(ctx, "/"))
		if got, want := c.Elapsed(), delay+leaseBudget.ReportDelay(); got < want {
			w.Failf("Elapsed() = %v after a heartbeat that took %v, want at least %v", got, delay, want)
		}
	})
}

// leasedWork runs under a lease. Its context is canceled when it must stop.
type leasedWork func(context.Context)

// leasedCommand takes the place of a command's stdin, and makes a simulated worker call work.
type leasedCommand struct {
	io.Reader
	work leasedWork
}

// run stops the work when the lease is lost, as the runner does.
func (c leasedCommand) run(ctx context.Context, l runner.Lease) job.Result {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if l != nil {
		go func() {
			select {
			case <-l.Lost():
				cancel()
			case <-ctx.Done():
			}
		}()
	}

	c.work(ctx)
	return job.Result{Verdict: job.Cancelled, Code: 1}
}

// leaseHolders lists the recipes that run work under a lease. Those that accept a grace period get one second.
var leaseHolders = []struct {
	name       string
	takesGrace bool
	run        func(context.Context, *sim.World, *ops.Conn, leasedWork) error
}{
	{"lock", true, func(ctx context.Context, _ *sim.World, c *ops.Conn, work leasedWork) error {
		held, err := recipes.Acquire(ctx, c, "/l", recipes.LockOptions{Grace: time.Second})
		if err == nil {
			work(held.Context(ctx))
		}
		return err
	}},
	{"semaphore", true, func(ctx context.Context, _ *sim.World, c *ops.Conn, work leasedWork) error {
		held, err := recipes.AcquirePermit(ctx, c, "/s", 1, recipes.LockOptions{Grace: time.Second})
		if err == nil {
			work(held.Context(ctx))
		}
		return err
	}},
	{"election", false, func(ctx context.Context, _ *sim.World, c *ops.Conn, work leasedWork) error {
		return election.Run(ctx, c, "/e", "me", func(ctx context.Context, _ int64) error {
			work(ctx)
			return nil
		})
	}},
	{"queue", false, func(ctx context.Context, w *sim.World, c *ops.Conn, work leasedWork) error {
		pushItems(ctx, w, "item")
		return openQueue(w, c).Work(ctx, runner.Command{Argv: []string{"true"}, NoGuard: true, Stdin: leasedCommand{work: work}}, queue.WorkOptions{})
	}},
	{"pool", true, func(ctx context.Context, w *sim.World, c *ops.Conn, work leasedWork) error {
		// Another worker dispatches, because joining the election would wait for old leases too.
		startWorker(w, "dispatcher", pool.WorkerOptions{Do: func(context.Context, pool.Job) pool.Ending { return pool.Ending{} }})
		submit(ctx, w, pool.Task{ID: "task", Tags: []string{"holder"}})
		return pool.Work(ctx, c, "/p", pool.WorkerOptions{Grace: time.Second, NeverLead: true, Tags: []string{"holder"}, Do: func(ctx context.Context, _ pool.Job) pool.Ending {
			work(ctx)
			return pool.Ending{}
		}})
	}},
	{"shard", false, func(ctx context.Context, _ *sim.World, c *ops.Conn, work leasedWork) error {
		return shard.Join(ctx, c, "/s", []string{"key"}, shard.Options{Do: func(ctx context.Context, _ string, _ *recipes.Held) { work(ctx) }})
	}},
}

// Work starts after the leases from before a data loss have ended, and with the full safety margin. It continues on
// healthy servers. In an outage, it is stopped one grace period before the lease ends.
func TestEveryRecipeWorksOnlyWithinItsLease(t *testing.T) {
	t.Parallel()
	for _, holder := range leaseHolders {
		t.Run(holder.name, func(t *testing.T) {
			if holder.name == "queue" {
				testkind.Unix(t, "a queue worker needs signals")
			}

			wantStop := leaseBudget.SuspectAfter() // the default grace period does not fit into the session timeout
			if holder.takesGrace {
				wantStop = leaseBudget.UsableTime() - time.Second
			}

			withOneSession(t, 0, func(ctx context.Context, w *sim.World, p *sim.Process, c *ops.Conn) {
				ctx, finish := context.WithCancel(ctx)
				defer finish()
				rollback.RecordOldLeases([]string{c.Server()}, sim.SessionTimeout)

				err := holder.run(ctx, w, c, func(work context.Context) {
					defer finish()
					if left := rollback.OldLeasesLeft(c.Server()); left > 0 {
						w.Failf("the work started %v before the old leases ended, want it to wait", left)
					}
					if !c.Steady() {
						w.Failf("the work started at Elapsed() = %v, want the full safety margin", c.Elapsed())
					}

					if !await.Sleep(work, 2*sim.SessionTimeout) {
						w.Failf("the work was stopped on a healthy server: %v", context.Cause(work))
					}

					p.Stall(sim.SessionTimeout)
					await.Sleep(work, sim.SessionTimeout)
					if got := c.Elapsed(); got != wantStop {
						w.Failf("the work ran until Elapsed() = %v, want %v", got, wantStop)
					}
				})
				if ctx.Err() == nil {
					w.Failf("the recipe returned %v, want it to run the work", err)
				}
			})
		})
	}
}

func TestLeaseCoversAllLocksAndEndsBeforeTheSession(t *testing.T) {
	withOneSession(t, 0, func(ctx context.Context, w *sim.World, _ *sim.Process, c *ops.Conn) {
		held, err := recipes.AcquireAll(ctx, c, []string{"/a", "/b"}, recipes.LockOptions{})
		if w.Must(err); err != nil {
			return
		}
		if reserve := sim.SessionTimeout - c.Elapsed() - time.Until(held.Deadline()); reserve != time.Second {
			w.Failf("the lease ends %v before the session can expire, want 1s", reserve)
		}
		removeTree(ctx, w, "/b")
		if await.Sleep(ctx, sim.SessionTimeout); !errors.Is(held.Err(), lease.ErrDeleted) {
			w.Failf("Err() = %v after the second lock was deleted, want ErrDeleted", held.Err())
		}
	})
}

// The znodes of these leases do not fit into one heartbeat request.
func TestMissingZnodeEndsOnlyItsOwnLease(t *testing.T) {
	withOneSession(t, 0, func(ctx context.Context, w *sim.World, _ *sim.Process, c *ops.Conn) {
		nodes := numberedNames("/a", 500)
		createZnodes(ctx, w, nil, nodes...)
		healthy, broken := lease.Keep(c, nodes[0], 0, nodes[1:]...), lease.Keep(c, "/missing", 0)
		if await.Sleep(ctx, sim.SessionTimeout); healthy.Err() != nil || !errors.Is(broken.Err(), lease.ErrDeleted) {
			w.Failf("Err() = %v with all znodes and %v with a missing znode, want nil and ErrDeleted", healthy.Err(), broken.Err())
		}
	})
}

func TestLockDelayAppliesIfLastHolderLostItsLeaseButNotItsSession(t *testing.T) {
	withOneSession(t, 0, func(ctx context.Context, w *sim.World, p *sim.Process, c *ops.Conn) {
		for i, paths := range [][]string{{"/b"}, {"/a", "/b"}} {
			held, err := recipes.AcquireAll(ctx, c, paths, recipes.LockOptions{Terms: recipes.Terms{Delay: time.Second}})
			if w.Must(err); err != nil {
				return
			}
			began := time.Now()
			if w.Must(held.Settle(ctx)); i > 0 && time.Since(began) < time.Second {
				w.Failf("Settle took %v after the loss of /b, want at least 1s", time.Since(began))
			}
			p.Stall(leaseBudget.SuspectAfter())
			<-held.Lost()
			w.Must(held.Release(ctx))
		}
	})
}

func TestTryLockIsBusyUntilOldLeasesHaveEnded(t *testing.T) {
	withOneSession(t, 0, func(ctx context.Context, w *sim.World, _ *sim.Process, c *ops.Conn) {
		rollback.RecordOldLeases([]string{c.Server()}, sim.SessionTimeout)
		if _, err := recipes.Acquire(ctx, c, "/l", recipes.LockOptions{Try: true}); !errors.Is(err, recipes.ErrBusy) {
			w.Failf("Acquire() = %v, want ErrBusy", err)
		}
	})
}

func TestForcedResignationWaitsOnlyForResponsiveLeader(t *testing.T) {
	withOneSession(t, 0, func(ctx context.Context, w *sim.World, _ *sim.Process, c *ops.Conn) {
		for _, responds := range []bool{false, true} {
			held, err := recipes.Acquire(ctx, c, "/e", recipes.LockOptions{Kind: recipes.Latch, Layout: recipes.Both})
			if w.Must(err); err != nil {
				return
			}
			if responds {
				election.Term(ctx, c, held.Node()) // ends with the run
			}

			go election.Resign(ctx, w.Operator, &election.Leader{Node: held.Node()}, true, false)
			await.Sleep(ctx, sim.SessionTimeout)
			if leader, err := election.Current(ctx, c, "/e"); err != nil || (leader != nil) != responds {
				w.Failf("Current() = %v, %v, want a leader: %v", leader, err, responds)
			}
		}
	})
}

func TestInterruptedTaskIsNotRecordedAsDone(t *testing.T) {
	withOneSession(t, 0, func(ctx context.Context, w *sim.World, _ *sim.Process, c *ops.Conn) {
		submit(ctx, w, pool.Task{ID: "task"})
		work, interrupt := context.WithCancel(ctx)
		defer interrupt()
		pool.Work(work, c, "/p", pool.WorkerOptions{Do: func(context.Context, pool.Job) pool.Ending {
			interrupt()
			return pool.Ending{}
		}})
		if _, err := w.Operator.Stat(ctx, "/p/tasks/task"); err != nil {
			w.Failf("Stat of the unfinished task = %v, want nil", err)
		}
	})
}
