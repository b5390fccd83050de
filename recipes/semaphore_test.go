package recipes_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// acquirePermit acquires one of the n permits of the semaphore /s, or fails the test.
func acquirePermit(t *testing.T, c *ops.Conn, n int) *recipes.Held {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	h := must.Get(recipes.AcquirePermit(ctx, c, "/s", n, recipes.LockOptions{}))(t)
	return h
}

// tryPermit requests a permit without waiting and returns the error. On success, it releases the permit.
func tryPermit(t *testing.T, c *ops.Conn, n int) error {
	t.Helper()
	h, err := recipes.AcquirePermit(t.Context(), c, "/s", n, recipes.LockOptions{Try: true})
	if err == nil {
		release(t, h)
	}
	return err
}

// startPermitWaiter calls AcquirePermit in the background and returns once n clients are waiting.
func startPermitWaiter(t *testing.T, c, observer *ops.Conn, permits, n int) *waiter {
	t.Helper()
	ctx, stop := context.WithCancelCause(t.Context())
	w := &waiter{done: make(chan struct{}), stop: stop}
	go func() {
		defer close(w.done)
		w.held, w.err = recipes.AcquirePermit(ctx, c, "/s", permits, recipes.LockOptions{})
	}()
	t.Cleanup(func() {
		stop(nil)
		<-w.done
	})

	testwait.Until(t, fmt.Sprintf("%d clients are waiting", n), func() bool { return len(children(t, observer, "/s/locks")) == n })
	return w
}

// assertSemaphoreUnused checks that the semaphore /s has no holders and no waiters.
func assertSemaphoreUnused(t *testing.T, c *ops.Conn) {
	t.Helper()
	assert.Empty(t, append(children(t, c, "/s/leases"), children(t, c, "/s/locks")...), "remaining znodes")
}

var curatorLeaseName = regexp.MustCompile(`^/s/leases/_c_[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}-lease-[0-9]{10}$`)

// TestAcquirePermitWaitsWhileAllPermitsAreHeld checks that a semaphore never has more holders than permits, and that
// a released permit goes to the first waiter.
func TestAcquirePermitWaitsWhileAllPermitsAreHeld(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	observer := dial(t, s)

	first, second := acquirePermit(t, dial(t, s), 2), acquirePermit(t, dial(t, s), 2)
	assert.Regexp(t, curatorLeaseName, first.Node(), "Node")
	assert.Equal(t, "/s", first.Path(), "Path")
	assert.Greater(t, second.Fence(), first.Fence(), "fencing token of the second holder")

	children(t, observer, "/s/leases") // called only to sync this client's server with the leader
	before := must.Get(observer.Stat(t.Context(), "/s/leases"))(t)
	assert.ErrorIs(t, tryPermit(t, observer, 2), recipes.ErrBusy, "request for a third permit")
	after, err := observer.Stat(t.Context(), "/s/leases")
	assert.NoError(t, err, "Stat")
	assert.Equal(t, before, after, "a failed non-blocking request must not write")

	third := startPermitWaiter(t, dial(t, s), observer, 2, 1)
	fourth := startPermitWaiter(t, dial(t, s), observer, 2, 2)

	release(t, second) // releasing any permit, not only the oldest one, must wake the first waiter
	h := third.awaitHeld(t)
	if !fourth.isWaiting() {
		t.Errorf("the fourth AcquirePermit returned %v, want it to wait", fourth.err)
	}

	release(t, first)
	release(t, fourth.awaitHeld(t))
	release(t, h)
	assertSemaphoreUnused(t, observer)
}

// TestSemaphoreCountsPermitsHeldByCuratorClientsTowardItsLimit checks that permits held by Curator clients count
// toward the limit, and that a waiting Curator client keeps its place in the queue.
func TestSemaphoreCountsPermitsHeldByCuratorClientsTowardItsLimit(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c, curator := dial(t, s), dial(t, s)
	queued := ops.CreateOptions{Ephemeral: true, Sequential: true}

	theirs := create(t, curator, "/s/leases/_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lease-", queued)
	assert.ErrorIs(t, tryPermit(t, c, 1), recipes.ErrBusy, "request while Curator holds the only permit")

	ahead := create(t, curator, "/s/locks/_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock-", queued)
	w := startPermitWaiter(t, c, curator, 1, 2)
	require.NoError(t, curator.Delete(t.Context(), theirs, ops.Any))
	if !w.isWaiting() {
		t.Errorf("AcquirePermit returned %v, want it to wait behind the Curator client", w.err)
	}

	require.NoError(t, curator.Delete(t.Context(), ahead, ops.Any))
	release(t, w.awaitHeld(t))
	assertSemaphoreUnused(t, c)
}

// TestSemaphoreUsesPermitLimitFromMostRecentAcquireCall checks that the most recent request sets the number of
// permits for all clients, including those that are already waiting.
func TestSemaphoreUsesPermitLimitFromMostRecentAcquireCall(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	observer := dial(t, s)
	first, second := acquirePermit(t, dial(t, s), 2), acquirePermit(t, dial(t, s), 2)
	third := startPermitWaiter(t, dial(t, s), observer, 2, 1)

	var messages []string
	fourth := must.Get(recipes.AcquirePermit(t.Context(), dial(t, s), "/s", 4, recipes.LockOptions{OnMessage: func(line string) { messages = append(messages, line) }}))(t)
	assert.Contains(t, messages, "/s: the number of permits was 2 and is 4 now, for all clients", "warnings")
	held := []*recipes.Held{first, second, fourth, third.awaitHeld(t)}

	// Lower the limit to one while four clients hold permits. The new waiter must wait until all four have released
	// theirs.
	fifth := startPermitWaiter(t, dial(t, s), observer, 1, 1)
	testwait.Until(t, "the semaphore has one permit, four holders and one waiter", func() bool {
		n, holders, waiters, err := recipes.Permits(t.Context(), observer, "/s")
		require.NoError(t, err, "Permits")
		return n == 1 && len(waiters) == 1 && len(holders) == 4
	})

	for _, h := range held {
		if !fifth.isWaiting() {
			t.Errorf("AcquirePermit returned %v, want it to wait for the remaining holders", fifth.err)
		}
		release(t, h)
	}
	release(t, fifth.awaitHeld(t))

	create(t, observer, "/s/stays", ops.CreateOptions{}) // keeps the servers from deleting the empty container /s
	_, err := observer.Set(t.Context(), "/s", []byte("many"), ops.Any)
	require.NoError(t, err, "Set")
	_, err = recipes.AcquirePermit(t.Context(), observer, "/s", 3, recipes.LockOptions{})
	assert.ErrorIs(t, err, recipes.ErrBadData, "AcquirePermit with a non-numeric permit count in the znode")
	assert.NotErrorIs(t, err, recipes.ErrBadLock, "AcquirePermit with a non-numeric permit count in the znode")
	assertSemaphoreUnused(t, observer)
}

// TestSemaphoreRejectsPathUsedByKazoo checks that AcquirePermit fails without writing if kazoo's Semaphore uses the
// path, because kazoo counts every child as a permit.
func TestSemaphoreRejectsPathUsedByKazoo(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c, kazoo := dial(t, s), dial(t, s)
	theirs := create(t, kazoo, "/s/0123456789abcdef0123456789abcdef", ops.CreateOptions{Ephemeral: true})

	for _, try := range []bool{true, false} {
		_, err := recipes.AcquirePermit(t.Context(), c, "/s", 2, recipes.LockOptions{Try: try})
		assert.ErrorIs(t, err, recipes.ErrBadLock, "AcquirePermit on kazoo's path")
		assert.ErrorContains(t, err, "use a different path for each", "AcquirePermit on kazoo's path")
	}
	assert.Len(t, children(t, c, "/s"), 1, "children of /s after the rejected requests")

	require.NoError(t, kazoo.Delete(t.Context(), theirs, ops.Any))
	release(t, acquirePermit(t, c, 2))
}

// The test counts the ZooKeeper requests of each type that a client sends to acquire and release a free permit.
func TestAcquiringFreePermitTakesSixRequests(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	release(t, acquirePermit(t, dial(t, s), 2)) // creates the parent znodes
	keep := acquirePermit(t, dial(t, s), 2)     // keeps the servers from deleting the parents
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)

	h := acquirePermit(t, c, 2)
	assertRequests(t, "a free permit", p, wiretest.Counts{wire.OpSync: 1, wire.OpCreate2: 1, wire.OpGetACL: 1, wire.OpGetChildren2: 2, wire.OpGetData: 1})
	assert.ErrorIs(t, tryPermit(t, dial(t, s), 2), recipes.ErrBusy, "request for a third permit")

	release(t, h)
	assertRequests(t, "a release", p, wiretest.Counts{wire.OpDelete: 1})
	release(t, keep)
}

// TestSemaphoreNeitherLeaksNorDuplicatesPermitsWhenRepliesAreLost drops the reply to each type of request while
// clients acquire, wait for and release permits. No permit may be leaked or granted twice.
func TestSemaphoreNeitherLeaksNorDuplicatesPermitsWhenRepliesAreLost(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	s := startEnsemble(t)
	observer, other := dial(t, s), dial(t, s)
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)

	for _, op := range []wire.Op{wire.OpCreate2, wire.OpGetChildren2, wire.OpGetData, wire.OpSetData, wire.OpMulti, wire.OpSync, wire.OpExists, wire.OpDelete} {
		t.Run(op.String(), func(t *testing.T) {
			p.CutReply(op)
			h := acquirePermit(t, c, 2) // a permit is available
			keep := acquirePermit(t, other, 2)
			assert.ErrorIs(t, tryPermit(t, observer, 2), recipes.ErrBusy, "request for a third permit")

			p.CutReply(op)
			release(t, h)
			h = acquirePermit(t, observer, 2)

			p.CutReply(op)
			w := startPermitWaiter(t, c, observer, 2, 1) // both permits are held
			p.CutReply(op)
			release(t, keep)
			keep = w.awaitHeld(t)
			assert.ErrorIs(t, tryPermit(t, other, 2), recipes.ErrBusy, "request for a third permit")
			release(t, keep)

			// A canceled waiter must delete its znodes.
			keep = acquirePermit(t, other, 2)
			w = startPermitWaiter(t, c, observer, 2, 1)
			p.CutReply(op)
			w.stop(errTest)
			<-w.done
			assert.ErrorIs(t, w.err, errTest, "canceled AcquirePermit")

			release(t, h)
			release(t, keep)
			assertSemaphoreUnused(t, observer)
		})
	}
}

// TestSemaphoreNeverExceedsItsLimitWhileConnectionsFail lets six clients compete for two permits while their
// connections fail at random. There must never be more than two holders, and every request must succeed.
func TestSemaphoreNeverExceedsItsLimitWhileConnectionsFail(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()

	const contenders, permits = 6, 2
	rounds := testzk.EnvInt(t, "RECIPES_TURNS", 5)
	s := startEnsemble(t)
	observer := dial(t, s)

	var inside, most atomic.Int32
	var proxies []*wiretest.Proxy
	ctx := t.Context()
	var work, faults sync.WaitGroup
	given := make(chan struct{}, contenders*rounds) // limits the test to one fault per acquired permit, so that clients make progress even on a slow machine
	for range contenders {
		p := wiretest.NewProxy(t, firstServer(s))
		proxies = append(proxies, p)
		c := dial(t, p.Addr, testwait.SessionTimeout)
		work.Go(func() {
			for range rounds {
				h, err := recipes.AcquirePermit(ctx, c, "/s", permits, recipes.LockOptions{})
				if !assert.NoError(t, err, "AcquirePermit") {
					return
				}

				given <- struct{}{}
				n := inside.Add(1)
				assert.LessOrEqual(t, n, int32(permits), "concurrent permit holders")
				for m := most.Load(); n > m && !most.CompareAndSwap(m, n); m = most.Load() {
				}
				time.Sleep(2 * time.Millisecond)
				inside.Add(-1)

				assert.NoError(t, h.Release(ctx), "Release")
			}
		})
	}

	const seed = 34
	done := 0
	faults.Go(func() {
		r := rand.New(rand.NewPCG(seed, 0))
		ops := []wire.Op{wire.OpCreate2, wire.OpGetChildren2, wire.OpGetData, wire.OpMulti, wire.OpDelete}
		for range given {
			time.Sleep(time.Duration(r.IntN(5)) * time.Millisecond)
			p := proxies[r.IntN(len(proxies))]
			if i := r.IntN(len(ops) + 1); i < len(ops) {
				p.CutReply(ops[i])
			} else {
				p.Sever()
			}
			done++
		}
	})

	work.Wait()
	close(given)
	faults.Wait()
	t.Logf("%d permits given, %d at most at once, %d faults, seed %d", contenders*rounds, most.Load(), done, seed)
	assertSemaphoreUnused(t, observer)
}

// TestNonBlockingPermitRequestsDoNotLivelock lets eight clients poll for two permits with non-blocking requests.
// Every client must eventually succeed, and no znode may remain.
func TestNonBlockingPermitRequestsDoNotLivelock(t *testing.T) {
	t.Parallel()

	const contenders, permits, rounds = 8, 2, 3
	s := startEnsemble(t)
	observer := dial(t, s)

	var inside atomic.Int32
	var wg sync.WaitGroup
	ctx, cancel := context.WithTimeout(t.Context(), 2*testwait.Timeout)
	defer cancel()
	for range contenders {
		c := dial(t, s)
		wg.Go(func() {
			for had := 0; had < rounds; {
				h, err := recipes.AcquirePermit(ctx, c, "/s", permits, recipes.LockOptions{Try: true})
				if errors.Is(err, recipes.ErrBusy) {
					continue
				}
				if !assert.NoError(t, err, "AcquirePermit") {
					return
				}

				assert.LessOrEqual(t, inside.Add(1), int32(permits), "concurrent permit holders")
				had++
				inside.Add(-1)
				assert.NoError(t, h.Release(ctx), "Release")
			}
		})
	}
	wg.Wait()
	assertSemaphoreUnused(t, observer)
}

func TestPersistentPermitOutlivesItsSession(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	c, other := dial(t, s), dial(t, s)

	require.True(t, must.Get(recipes.TakePermit(t.Context(), c, "/s", "a", 1, recipes.LockOptions{}))(t), "TakePermit")
	must.Close(t, c)
	assert.ErrorIs(t, tryPermit(t, other, 1), recipes.ErrBusy, "request after the holder's session was closed")

	assert.True(t, must.Get(recipes.GivePermit(t.Context(), other, "/s", "a"))(t), "GivePermit must find the permit")
	assert.NoError(t, tryPermit(t, other, 1), "request after GivePermit")
}

// A waiter that cannot leave the wait queue closes its session. The error must let the caller continue with a new one.
func TestPermitWaiterThatCannotLeaveTheQueueReportsALostSession(t *testing.T) {
	t.Parallel()
	s := startEnsemble(t)
	observer := dial(t, s)
	holder := acquirePermit(t, observer, 1)

	proxy := faultproxy.New(t, observer.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		leavesQueue := func(op wire.MultiOp) bool { return op.Op == wire.OpDelete && ops.Parent(op.Path) == "/s/locks" }
		if slices.ContainsFunc(append(r.Ops, wire.MultiOp{Op: r.Op, Path: r.Path}), leavesQueue) {
			return faultproxy.Fate{Code: wire.CodeNoAuth}
		}
		return faultproxy.Fate{}
	}})
	w := startPermitWaiter(t, dial(t, proxy.Addr), observer, 1, 1)

	release(t, holder)
	<-w.done
	assert.ErrorIs(t, w.err, ops.ErrSessionExpired, "AcquirePermit")
}
