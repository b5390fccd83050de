package recipes_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
)

// permit asks for one of n permits at /s that must be had.
func permit(t *testing.T, c *ops.Conn, n int) *recipes.Held {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	h, err := recipes.AcquirePermit(ctx, c, "/s", n, recipes.LockOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// tried asks for one without waiting.
func tried(t *testing.T, c *ops.Conn, n int) error {
	t.Helper()
	h, err := recipes.AcquirePermit(t.Context(), c, "/s", n, recipes.LockOptions{Try: true})
	if err == nil {
		release(t, h)
	}
	return err
}

// waitPermit asks for a permit in the background, and returns when it is the last of n waiters.
func waitPermit(t *testing.T, c, looker *ops.Conn, permits, n int) *waiter {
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
	until(t, fmt.Sprintf("%d wait", n), func() bool { return len(below(t, looker, "/s/locks")) == n })
	return w
}

// below is children, of a znode that may be missing.
func below(t *testing.T, c *ops.Conn, path string) []string {
	t.Helper()
	names, err := c.FreshChildren(t.Context(), path)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		t.Fatal(err)
	}
	return names
}

// idle fails if anything is left of the holders.
func idle(t *testing.T, c *ops.Conn) {
	t.Helper()
	if left := append(below(t, c, "/s/leases"), below(t, c, "/s/locks")...); len(left) != 0 {
		t.Errorf("left: %v", left)
	}
}

var curatorsLease = regexp.MustCompile(`^/s/leases/_c_[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}-lease-[0-9]{10}$`)

// TestPermitsAreNeverExceeded: holders never outnumber permits, and a released permit goes to the first
// waiter.
func TestPermitsAreNeverExceeded(t *testing.T) {
	t.Parallel()
	s := servers(t)
	looker := dial(t, s)
	first, second := permit(t, dial(t, s), 2), permit(t, dial(t, s), 2)
	if !curatorsLease.MatchString(first.Node()) || first.Path() != "/s" || second.Fence() <= first.Fence() {
		t.Errorf("%s at %s; fences %d, %d", first.Node(), first.Path(), first.Fence(), second.Fence())
	}
	children(t, looker, "/s/leases") // its server has caught up then
	before, err := looker.Stat(t.Context(), "/s/leases")
	if err != nil {
		t.Fatal(err)
	}
	if err := tried(t, looker, 2); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("a third one: %v", err)
	}
	if after, err := looker.Stat(t.Context(), "/s/leases"); err != nil || after != before {
		t.Errorf("a try has written: %+v, before %+v, %v", after, before, err)
	}
	third := waitPermit(t, dial(t, s), looker, 2, 1)
	fourth := waitPermit(t, dial(t, s), looker, 2, 2)
	release(t, second) // not the one that is before the third
	h := third.has(t)
	if !fourth.waits() {
		t.Errorf("the fourth does not wait: %v", fourth.err)
	}
	release(t, first)
	release(t, fourth.has(t))
	release(t, h)
	idle(t, looker)
}

// TestPermitsOfOthers: Curator's leases count, whatever their owner has said of their number,
// and waiters in its queue are not overtaken for ever.
func TestPermitsOfOthers(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, curator := dial(t, s), dial(t, s)
	queued := ops.CreateOptions{Ephemeral: true, Sequential: true}
	theirs := create(t, curator, "/s/leases/_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lease-", queued)
	if err := tried(t, c, 1); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("beside Curator's lease: %v", err)
	}
	ahead := create(t, curator, "/s/locks/_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock-", queued)
	w := waitPermit(t, c, curator, 1, 2)
	if err := curator.Delete(t.Context(), theirs, ops.Any); err != nil {
		t.Fatal(err)
	}
	if !w.waits() {
		t.Errorf("it has overtaken: %v", w.err)
	}
	if err := curator.Delete(t.Context(), ahead, ops.Any); err != nil {
		t.Fatal(err)
	}
	release(t, w.has(t))
	idle(t, c)
}

// TestNumberOfPermitsChanges: the last client to ask decides on the number of permits, and those
// waiters follow it.
func TestNumberOfPermitsChanges(t *testing.T) {
	t.Parallel()
	s := servers(t)
	looker := dial(t, s)
	first, second := permit(t, dial(t, s), 2), permit(t, dial(t, s), 2)
	third := waitPermit(t, dial(t, s), looker, 2, 1)
	var told []string
	fourth, err := recipes.AcquirePermit(t.Context(), dial(t, s), "/s", 4, recipes.LockOptions{OnMessage: func(line string) { told = append(told, line) }})
	if err != nil {
		t.Fatal(err)
	}
	if want := "/s: the number of permits was 2 and is 4 now, for all clients"; !slices.Contains(told, want) {
		t.Errorf("%q, want %q", told, want)
	}
	held := []*recipes.Held{first, second, fourth, third.has(t)}
	// Fewer permits than holders: a waiter with the new number gets a permit after the last
	// but one of them has released its own.
	fifth := waitPermit(t, dial(t, s), looker, 1, 1)
	until(t, "the number is 1", func() bool {
		n, holders, waiters, err := recipes.Permits(t.Context(), looker, "/s")
		if err != nil {
			t.Fatal(err)
		}
		return n == 1 && len(waiters) == 1 && len(holders) == 4
	})
	for _, h := range held {
		if !fifth.waits() {
			t.Errorf("a permit beside another holder: %v", fifth.err)
		}
		release(t, h)
	}
	release(t, fifth.has(t))
	create(t, looker, "/s/stays", ops.CreateOptions{}) // or the servers might clean up
	if _, err := looker.Set(t.Context(), "/s", []byte("many"), ops.Any); err != nil {
		t.Fatal(err)
	}
	if _, err := recipes.AcquirePermit(t.Context(), looker, "/s", 3, recipes.LockOptions{}); !errors.Is(err, recipes.ErrBadData) || !errors.Is(err, recipes.ErrBadLock) {
		t.Errorf("data that is no number: %v", err)
	}
	idle(t, looker)
}

// TestPermitsBesideKazoo: kazoo's Semaphore takes every child of the path for a permit. Where it
// is in use, a request is refused and writes nothing.
func TestPermitsBesideKazoo(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, kazoo := dial(t, s), dial(t, s)
	theirs := create(t, kazoo, "/s/0123456789abcdef0123456789abcdef", ops.CreateOptions{Ephemeral: true})
	for _, try := range []bool{true, false} {
		_, err := recipes.AcquirePermit(t.Context(), c, "/s", 2, recipes.LockOptions{Try: try})
		if !errors.Is(err, recipes.ErrBadLock) || !strings.Contains(err.Error(), "use a different path for each") {
			t.Errorf("beside kazoo: %v", err)
		}
	}
	if names := children(t, c, "/s"); len(names) != 1 {
		t.Errorf("made: %v", names)
	}
	if err := kazoo.Delete(t.Context(), theirs, ops.Any); err != nil {
		t.Fatal(err)
	}
	release(t, permit(t, c, 2))
}

// TestPermitCosts: a free permit is one write and three reads.
func TestPermitCosts(t *testing.T) {
	t.Parallel()
	s := servers(t)
	release(t, permit(t, dial(t, s), 2)) // the znodes above it are there
	keep := permit(t, dial(t, s), 2)     // and stay
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)
	h := permit(t, c, 2)
	asked(t, "a free permit", p, wiretest.Counts{wire.OpSync: 1, wire.OpCreate2: 1, wire.OpGetACL: 1, wire.OpGetChildren2: 2, wire.OpGetData: 1})
	if err := tried(t, dial(t, s), 2); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("%v", err)
	}
	release(t, h)
	asked(t, "a release", p, wiretest.Counts{wire.OpDelete: 1})
	release(t, keep)
}

// TestPermitsSurviveLostReplies loses the reply to each kind of request in turn, and breaks the connection with it,
// while permits are taken, waited for and given back: none is lost, and none is had twice.
func TestPermitsSurviveLostReplies(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := servers(t)
	looker, other := dial(t, s), dial(t, s)
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)
	for _, op := range []wire.Op{wire.OpCreate2, wire.OpGetChildren2, wire.OpGetData, wire.OpSetData, wire.OpMulti, wire.OpSync, wire.OpExists, wire.OpDelete} {
		t.Run(op.String(), func(t *testing.T) {
			p.CutReply(op)
			h := permit(t, c, 2) // free
			keep := permit(t, other, 2)
			if err := tried(t, looker, 2); !errors.Is(err, recipes.ErrBusy) {
				t.Errorf("a third one: %v", err)
			}
			p.CutReply(op)
			release(t, h)
			h = permit(t, looker, 2)
			p.CutReply(op)
			w := waitPermit(t, c, looker, 2, 1) // taken
			p.CutReply(op)
			release(t, keep)
			keep = w.has(t)
			if err := tried(t, other, 2); !errors.Is(err, recipes.ErrBusy) {
				t.Errorf("a third one: %v", err)
			}
			release(t, keep)
			// A waiter that gives up leaves no znode.
			keep = permit(t, other, 2)
			w = waitPermit(t, c, looker, 2, 1)
			p.CutReply(op)
			w.stop(errTest)
			<-w.done
			if !errors.Is(w.err, errTest) {
				t.Errorf("gave up: %v", w.err)
			}
			release(t, h)
			release(t, keep)
			idle(t, looker)
		})
	}
}

// TestPermitsSurviveFaults has six contend for two permits while their connections break in every way:
// there are never more than two at once, and all get their turns.
func TestPermitsSurviveFaults(t *testing.T) {
	testkind.SlowOnApache(t)
	t.Parallel()
	const contenders, permits = 6, 2
	rounds := clustertest.EnvInt(t, "RECIPES_TURNS", 5)
	s := servers(t)
	looker := dial(t, s)
	var inside, most atomic.Int32
	var proxies []*wiretest.Proxy
	ctx := t.Context()
	var work, faults sync.WaitGroup
	given := make(chan struct{}, contenders*rounds) // a fault for each: more would leave a slow machine no time in between
	for range contenders {
		p := wiretest.NewProxy(t, first(s))
		proxies = append(proxies, p)
		c := dial(t, p.Addr, 40*time.Second)
		work.Go(func() {
			for range rounds {
				h, err := recipes.AcquirePermit(ctx, c, "/s", permits, recipes.LockOptions{})
				if err != nil {
					t.Error(err)
					return
				}
				given <- struct{}{}
				n := inside.Add(1)
				if n > permits {
					t.Errorf("%d have a permit", n)
				}
				for m := most.Load(); n > m && !most.CompareAndSwap(m, n); m = most.Load() {
				}
				time.Sleep(2 * time.Millisecond)
				inside.Add(-1)
				if err := h.Release(ctx); err != nil {
					t.Error(err)
				}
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
	idle(t, looker)
}

// TestTriesForPermitsEnd has eight try for two permits until each has had its turns: clients that do not wait
// neither block each other for good nor leave anything.
func TestTriesForPermitsEnd(t *testing.T) {
	t.Parallel()
	const contenders, permits, rounds = 8, 2, 3
	s := servers(t)
	looker := dial(t, s)
	var inside atomic.Int32
	var wg sync.WaitGroup
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	for range contenders {
		c := dial(t, s)
		wg.Go(func() {
			for had := 0; had < rounds; {
				h, err := recipes.AcquirePermit(ctx, c, "/s", permits, recipes.LockOptions{Try: true})
				if errors.Is(err, recipes.ErrBusy) {
					continue
				}
				if err != nil {
					t.Error(err)
					return
				}
				if n := inside.Add(1); n > permits {
					t.Errorf("%d have a permit", n)
				}
				had++
				inside.Add(-1)
				if err := h.Release(ctx); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	idle(t, looker)
}
