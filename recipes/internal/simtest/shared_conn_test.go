package simtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// roundTrip is the latency of a service. It is long enough to interrupt a call between any two replies.
const roundTrip = 30 * time.Millisecond

// ending is a way to interrupt a call. The call's context is canceled after the fault.
type ending struct {
	name  string
	fault func(ctx context.Context, r *recipeCall, root string)

	changesACL bool // a handle may have to be ended again once the ACL is repaired
	mayClose   bool // a recipe may be unable to delete its znodes
}

var (
	byCancellation = ending{name: "cancellation", fault: func(context.Context, *recipeCall, string) {}}

	byLostFence = ending{name: "lost fence", fault: func(ctx context.Context, r *recipeCall, root string) {
		r.w.Must(r.w.Operator.Delete(ctx, fenceOf(root), ops.Any))
		await.Sleep(ctx, 3*roundTrip)
	}}

	byOutage = ending{name: "outage", fault: func(ctx context.Context, r *recipeCall, _ string) {
		r.p.Disconnect(2 * time.Second)
		await.Sleep(ctx, 2*roundTrip)
	}}

	// The stall outlasts a lease, but usually not the session.
	byLostLease = ending{name: "lost lease", fault: func(ctx context.Context, r *recipeCall, _ string) {
		r.p.Stall(leaseBudget.SuspectAfter() + 100*time.Millisecond)
		await.Sleep(ctx, sim.SessionTimeout)
	}}

	byDeniedWrites = ending{name: "denied writes", changesACL: true, fault: func(ctx context.Context, r *recipeCall, root string) {
		allowOnly(ctx, r.w, root, wire.PermRead|wire.PermDelete)
		await.Sleep(ctx, 3*roundTrip)
	}}

	byLockout = ending{name: "lockout", changesACL: true, mayClose: true, fault: func(ctx context.Context, r *recipeCall, root string) {
		allowOnly(ctx, r.w, root, wire.PermAdmin)
		await.Sleep(ctx, 3*roundTrip)
	}}
)

// byLostReply cancels a call while it finds out what became of a request.
func byLostReply(roundTrips int) ending {
	return ending{name: fmt.Sprint("lost reply ", roundTrips, " round trips earlier"), fault: func(ctx context.Context, r *recipeCall, _ string) {
		r.p.Disconnect(0)
		await.Sleep(ctx, time.Duration(roundTrips)*roundTrip)
	}}
}

func fenceOf(root string) string { return root + "-fence" }

// walk calls visit for each znode of a subtree.
func walk(ctx context.Context, w *sim.World, path string, visit func(string, ops.Stat)) {
	names, stat, err := w.Operator.Children(ctx, path)
	if err != nil {
		return // the znode has just been deleted
	}

	visit(path, stat)
	for _, name := range names {
		walk(ctx, w, ops.Join(path, name), visit)
	}
}

// allowOnly sets the permissions of all clients in a subtree.
func allowOnly(ctx context.Context, w *sim.World, root string, perms wire.Perm) {
	w.Logf("FAULT only the permissions %d remain under %s", perms, root)
	walk(ctx, w, root, func(path string, _ ops.Stat) {
		_, _ = w.Operator.SetACL(ctx, path, []wire.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any) // the znode may be gone
	})
}

// checkNoLeftovers fails the run if c owns a znode under root that should not outlast its call.
func checkNoLeftovers(ctx context.Context, w *sim.World, c *ops.Conn, root string) {
	walk(ctx, w, root, func(path string, stat ops.Stat) {
		mayStay := strings.Contains(path, "/pushing/") || strings.Contains(path, "/"+keptMeeting+"/")
		if stat.EphemeralOwner == c.SessionID() && !mayStay {
			w.Failf("the session still owns %s, want no leftovers", path)
		}
	})
}

// checkNotClosed fails the run if a recipe has closed c.
func checkNotClosed(w *sim.World, c *ops.Conn) {
	if errors.Is(c.Err(), ops.ErrClosed) {
		w.Failf("Conn.Err() = %v, want the Conn to stay open", c.Err())
	}
}

func create(ctx context.Context, w *sim.World, paths ...string) {
	for _, path := range paths {
		_, err := w.Operator.Create(ctx, path, nil, ops.CreateOptions{})
		w.Must(err)
	}
}

// interrupt starts a use under a fence, ends it after a delay, and waits for it to return. It reports whether the use
// was still sending requests by then.
func (r *recipeCall) interrupt(ctx context.Context, use sharedUse, end ending, root string, after time.Duration) (wasBusy bool) {
	r.p.Logf("uses %s at %s, with a %s after %v", use.name, r.path, end.name, after)
	create(ctx, r.w, fenceOf(root))

	fenced, cancel := context.WithCancel(ops.Fence(ctx, fenceOf(root)))
	defer cancel()
	var running sync.WaitGroup
	running.Go(func() { use.run(fenced, r) })

	await.Sleep(ctx, after)
	wasBusy = after < 5*roundTrip || !r.p.IsIdle()
	end.fault(ctx, r, root)
	cancel()

	canceledAt := time.Now()
	running.Wait()
	if took := time.Since(canceledAt); took > sim.SessionTimeout+time.Second {
		r.w.Failf("%s returned %v after its cancellation, want at most one session timeout", use.name, took)
	}
	if slices.ContainsFunc(r.dialed, func(c *ops.Conn) bool { return c.Err() == nil }) {
		r.w.Failf("%s left a connection open that it had dialed, want it closed", use.name)
	}

	// Held.Release continues in the background if its context is canceled during the call.
	if r.hasReleasedLock {
		await.Sleep(ctx, 3*time.Second)
	}
	return wasBusy
}

// startService runs f with a connection that has the latency roundTrip.
func startService(w *sim.World, f func(ctx context.Context, p *sim.Process, c *ops.Conn)) {
	w.StartClient("service", 0, func(ctx context.Context, p *sim.Process) {
		p.AddLatency(roundTrip)
		w.Must(p.WithSession(ctx, func(c *ops.Conn) error {
			f(ctx, p, c)
			return nil
		}))
	})
	w.Wait()
}

// endAtEachRoundTrip interrupts a use at its first round trip, then at its second, and so on, until the use has
// finished or waits.
func endAtEachRoundTrip(ctx context.Context, w *sim.World, use sharedUse, end ending) {
	const maxSteps = 60 // for a use that keeps retrying
	wasBusy := true
	for step := 0; wasBusy && step < maxSteps && ctx.Err() == nil; step++ {
		root := fmt.Sprint("/step", step)
		create(ctx, w, root)

		startService(w, func(ctx context.Context, p *sim.Process, c *ops.Conn) {
			r := &recipeCall{w: w, p: p, conn: c, path: root + "/r"}
			wasBusy = r.interrupt(ctx, use, end, root, time.Duration(step)*roundTrip+roundTrip/4)

			if end.changesACL {
				allowOnly(ctx, w, root, wire.PermAll)
				for _, giveBack := range r.giveBacks {
					giveBack()
				}
			}

			if !end.mayClose {
				checkNotClosed(w, c)
			}
			if c.Err() == nil {
				checkNoLeftovers(ctx, w, c, root)
			}
		})
	}
}

// forEachUse runs a scenario without random faults for each of sharedUses.
func forEachUse(t *testing.T, scenario func(context.Context, *sim.World, sharedUse), needs ...sim.Feature) {
	t.Helper()
	t.Parallel()
	for _, use := range sharedUses {
		t.Run(use.name, func(t *testing.T) {
			if use.unixOnly {
				testkind.Unix(t, "commands and lock files")
			}
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) { scenario(ctx, w, use) }, needs...)
		})
	}
}

func TestCanceledRecipeLeavesSharedConnOpenAndClean(t *testing.T) {
	forEachUse(t, func(ctx context.Context, w *sim.World, use sharedUse) {
		endAtEachRoundTrip(ctx, w, use, byCancellation)
	})
}

func TestFailedRecipeLeavesSharedConnOpenAndClean(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	for _, end := range []ending{byLostFence, byOutage, byLostReply(4), byLostReply(8), byLostLease, byDeniedWrites, byLockout} {
		t.Run(end.name, func(t *testing.T) {
			forEachUse(t, func(ctx context.Context, w *sim.World, use sharedUse) { endAtEachRoundTrip(ctx, w, use, end) })
		})
	}
}

// A call that is denied from the start has nothing to delete.
func TestDeniedRecipeKeepsSharedConn(t *testing.T) {
	forEachUse(t, func(ctx context.Context, w *sim.World, use sharedUse) {
		create(ctx, w, "/root", "/root/r")
		allowOnly(ctx, w, "/root", wire.PermAdmin)

		startService(w, func(ctx context.Context, p *sim.Process, c *ops.Conn) {
			r := &recipeCall{w: w, p: p, conn: c, path: "/root/r"}
			r.interrupt(ctx, use, byCancellation, "/root", 1500*time.Millisecond)
			checkNotClosed(w, c)
		})
	})
}

// A call that starts during an outage cannot have created a znode, so it has no reason to wait for a server.
func TestRecipeKeepsItsDeadlineDuringOutage(t *testing.T) {
	forEachUse(t, func(_ context.Context, w *sim.World, use sharedUse) {
		startService(w, func(ctx context.Context, p *sim.Process, c *ops.Conn) {
			p.Disconnect(time.Minute)
			await.Sleep(ctx, time.Second)

			limited, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			began := time.Now()
			use.run(limited, &recipeCall{w: w, p: p, conn: c, path: "/r"})

			if took := time.Since(began); took > 2*time.Second {
				w.Failf("a call with a deadline of 1s took %v, want at most 2s", took)
			}
			checkNotClosed(w, c)
		})
	})
}

// Goroutines compete for the same recipes on one Conn, and each call is interrupted at a random time.
func TestGoroutinesLeaveSharedConnOpenAndClean(t *testing.T) {
	testkind.Slow(t)
	sim.RunWithOwnFaults(t, func(ctx context.Context, w *sim.World) {
		w.AllowBursts = true // the limit is meant for one recipe
		uses := slices.DeleteFunc(slices.Clone(sharedUses), func(u sharedUse) bool { return !u.isSupported() })
		w.Rand.Shuffle(len(uses), func(i, j int) { uses[i], uses[j] = uses[j], uses[i] })
		create(ctx, w, "/shared")

		byDisconnect := ending{name: "disconnect", fault: func(_ context.Context, r *recipeCall, _ string) { r.p.Disconnect(0) }}
		endings := []ending{byCancellation, byCancellation, byLostFence, byLostFence, byDisconnect}

		startService(w, func(ctx context.Context, p *sim.Process, c *ops.Conn) {
			var calls sync.WaitGroup
			for n := range 9 {
				kind := w.Rand.IntN(3)
				end := endings[w.Rand.IntN(len(endings))]
				start, length := w.Duration(time.Second), w.Duration(30*roundTrip)
				calls.Go(func() {
					await.Sleep(ctx, start)
					r := &recipeCall{w: w, p: p, conn: c, path: fmt.Sprint("/shared/r", kind)}
					r.interrupt(ctx, uses[kind], end, fmt.Sprint("/call", n), length)
				})
			}
			calls.Wait()

			checkNotClosed(w, c)
			if c.Err() == nil {
				checkNoLeftovers(ctx, w, c, "/shared")
			}
		})
	})
}

// Goroutines that share a Conn push each item once, and never work on the same item at the same time.
func TestGoroutinesShareQueueLikeSeparateClients(t *testing.T) {
	testkind.Slow(t)

	var claims atomic.Int64
	sim.Run(t, func(_ context.Context, w *sim.World) {
		w.AllowBursts = true // the limit is meant for one consumer
		var names, working sync.Map

		work := func(ctx context.Context, c *ops.Conn, item *queue.Item) {
			claims.Add(1)
			if name, _ := names.LoadOrStore(string(item.Data), item.Name); name != item.Name {
				w.Failf("%s is in the queue as %s and %s, want it pushed once", item.Data, name, item.Name)
			}
			if _, isBusy := working.LoadOrStore(item.Name, true); isBusy && c.Err() == nil {
				w.Failf("two goroutines have claimed %s, want one", item.Name)
			}
			await.Sleep(ctx, 10*time.Millisecond)
			working.Delete(item.Name)
		}

		consume := func(ctx context.Context, c *ops.Conn, q *queue.Queue, limit time.Duration, retry bool) {
			ctx, cancel := context.WithTimeout(ctx, limit)
			defer cancel()

			item, err := q.NewConsumer().TryNext(ctx)
			if err != nil {
				return
			}
			defer func() { _ = item.Release(ctx) }()

			work(ctx, c, item)
			if retry {
				_ = item.Retry(ctx, 0)
			} else {
				_ = item.Done(ctx)
			}
		}

		w.StartClient("service", 0, func(ctx context.Context, p *sim.Process) {
			_ = p.WithSession(ctx, func(c *ops.Conn) error {
				var goroutines sync.WaitGroup
				for range 5 {
					at := p.Duration(time.Second)
					goroutines.Go(func() {
						await.Sleep(ctx, at)
						p.Disconnect(0)
					})
				}

				for g := range 4 {
					limit := 5*time.Millisecond + p.Duration(time.Duration(g*g+1)*20*time.Millisecond)
					goroutines.Go(func() {
						q := openQueue(w, c)
						for n := 0; n < 8 && c.Err() == nil; n++ {
							_, _ = q.Push(ctx, [][]byte{fmt.Append(nil, g, n)}, queue.PushOptions{})
							consume(ctx, c, q, limit, n%3 == 0)
						}
					})
				}
				goroutines.Wait()
				return nil
			})
		})
	}, sim.ResumableSessions)

	if claims.Load() == 0 {
		t.Error("no seed has claimed an item, want at least one")
	}
}
