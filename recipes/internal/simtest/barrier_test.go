package simtest_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/runner"
)

// A barrier of size n lets clients pass only in groups of n. For example, if n is 3 and 7 clients arrive, 6 pass.
func TestCyclicBarrierAdmitsOnlyCompleteRounds(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(_ context.Context, w *sim.World) {
		n, total := w.Between(2, 3), w.Between(3, 7)
		arrived, passed, unknown := 0, 0, 0

		for i := range total {
			w.StartService(fmt.Sprint("member", i), w.Duration(sim.FaultWindow), func(ctx context.Context, p *sim.Process) {
				w.WithCheckLock(func() { arrived++ })
				m := barrier.NewMeeting("/b", n)
				if err := p.RetryOnExpiry(ctx, func(c *ops.Conn) error { return m.Join(ctx, c) }); err != nil {
					allowErrors(w, p, err, ops.ErrOutcomeUnknown)
					w.WithCheckLock(func() { unknown++ })
					return
				}

				p.Logf("passes")
				w.WithCheckLock(func() {
					if passed++; passed > arrived/n*n {
						w.Failf("%v of %v processes passed a barrier of size %v, want at most %v", passed, arrived, n, arrived/n*n)
					}
				})
			})
		}

		w.AwaitFaultsOver()
		w.Eventually(func() (unmet string) {
			w.WithCheckLock(func() {
				if total-passed-unknown >= n || (n-passed%n)%n > unknown {
					unmet = fmt.Sprintf("%d of %d processes passed a barrier of size %d, want every complete round to pass and no other", passed, total, n)
				}
			})
			return unmet
		})
	})
}

func TestDoubleBarrierAdmitsNAtATime(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		n, total := w.Between(2, 3), w.Between(3, 7)
		spread := []time.Duration{time.Millisecond, time.Second, sim.FaultWindow}[w.Rand.IntN(3)]
		arrived, finished, inside := 0, 0, map[*ops.Conn]string{}

		hasZnode := func(c *ops.Conn) bool {
			names, _, _ := w.Operator.Children(ctx, "/b")
			for _, name := range names {
				if stat, _, _ := w.Operator.Exists(ctx, "/b/"+name); stat.EphemeralOwner == c.SessionID() {
					return true
				}
			}
			return false
		}

		for i := range total {
			w.StartService(fmt.Sprint("member", i), w.Duration(spread), func(ctx context.Context, p *sim.Process) {
				w.WithCheckLock(func() { arrived++ })
				var lost []*ops.Conn
				allowErrors(w, p, p.RetryOnExpiry(ctx, func(c *ops.Conn) error {
					m, err := barrier.Enter(ctx, c, "/b", n)
					if err != nil {
						lost = append(lost, c)
						return err
					}

					p.Logf("is inside")
					if slices.ContainsFunc(lost, hasZnode) {
						w.Failf("%v also has a znode of a lost session, want it to count once", p.Name)
					}

					var present []*ops.Conn
					w.WithCheckLock(func() {
						if arrived < n {
							w.Failf("%v entered the barrier after %v arrivals, want at least %v", p.Name, arrived, n)
						}
						inside[c] = p.Name
						for other := range inside {
							present = append(present, other)
						}
					})

					members := 0 // count only members that still have a znode, because a real member stops working when it loses its znode
					for _, other := range present {
						if hasZnode(other) {
							members++
						}
					}
					if members > n {
						w.Failf("%v processes are inside the barrier, want at most %v", members, n)
					}

					await.Sleep(ctx, p.Duration(2*time.Second))
					w.WithCheckLock(func() { delete(inside, c) })
					if err := m.Leave(ctx); err != nil {
						p.Logf("has left with the error: %v", err)
					}
					return nil
				}), runner.ErrNoLease) // the round opened while the process was disconnected
				w.WithCheckLock(func() { finished++ })
			})
		}

		w.Eventually(func() (unmet string) {
			w.WithCheckLock(func() {
				if total-finished >= n || len(inside) > 0 {
					unmet = fmt.Sprintf("%d processes are still at the barrier, want fewer than %d and none inside", total-finished, n)
				}
			})
			return unmet
		})
	})
}

// awaitIdle waits until the simulated client p is idle. By then, the client has read the znodes that it is waiting on
// and has set a watch.
func awaitIdle(ctx context.Context, p *sim.Process) {
	for !p.IsIdle() && await.Sleep(ctx, 100*time.Millisecond) {
	}
}

func TestWaitingClientPassesBarrierThatOpensOnlyBriefly(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		w.Must(barrier.Close(ctx, w.Operator, "/gate"))
		opened := false
		waiter := w.StartClient("waiter", 0, func(ctx context.Context, p *sim.Process) {
			gate := barrier.Waiter{Path: "/gate"}
			allowErrors(w, p, p.RetryOnExpiry(ctx, func(c *ops.Conn) error { return gate.PassGate(ctx, c, false, nil) }))
			w.WithCheckLock(func() {
				if !opened {
					w.Failf("the waiter has passed a closed gate")
				}
			})
		})

		awaitIdle(ctx, waiter)
		await.Sleep(ctx, w.Duration(sim.FaultWindow))

		w.WithCheckLock(func() { opened = true })
		w.Logf("the operator opens the gate, and closes it again")
		w.Must(barrier.Open(ctx, w.Operator, "/gate"))
		w.Must(barrier.Close(ctx, w.Operator, "/gate"))
	})
}

func TestLatchBlocksUntilCountReachesZeroOrLatchIsDeleted(t *testing.T) {
	testkind.Slow(t)
	sim.Run(t, func(ctx context.Context, w *sim.World) {
		n, begun, removed := w.Between(1, 3), 0, false
		_, err := barrier.MakeLatch(ctx, w.Operator, "/latch", n)
		w.Must(err)

		waiter := w.StartClient("waiter", 0, func(ctx context.Context, p *sim.Process) {
			latch := barrier.Waiter{Path: "/latch"}
			err := p.RetryOnExpiry(ctx, func(c *ops.Conn) error { return latch.PassLatch(ctx, c, false) })
			w.WithCheckLock(func() {
				if (err == nil && begun < n) || (err != nil && !removed) {
					w.Failf("PassLatch returned %v after %v of %v hits, want it to block until the latch opens or is deleted", err, begun, n)
				}
			})
		})
		awaitIdle(ctx, waiter)

		for i := range n {
			w.StartClient(fmt.Sprint("hitter", i), w.Duration(5*time.Second), func(ctx context.Context, p *sim.Process) {
				w.WithCheckLock(func() { begun++ })
				allowErrors(w, p, p.RetryOnExpiry(ctx, func(c *ops.Conn) error {
					_, err := barrier.Hit(ctx, c, "/latch", p.Name)
					return err
				}), ops.ErrNoNode)
			})
		}

		w.Eventually(func() string {
			if err := barrier.PassLatch(ctx, w.Operator, "/latch", true); err != nil {
				return "the latch does not open: " + err.Error()
			}
			return ""
		})

		w.WithCheckLock(func() { removed = true })
		w.Logf("the operator removes the latch")
		removeTree(ctx, w, "/latch")
	})
}

func removeTree(ctx context.Context, w *sim.World, path string) {
	_, err := w.Operator.Remove(ctx, path, ops.RemoveOptions{Recursive: true})
	w.Must(err)
}
