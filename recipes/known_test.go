package recipes_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
)

// Each test here is for a fault that other implementations of these recipes have had, or have.

// TestZnodeOfOldSessionIsNotOurs: after a reconnect with a new session, the znode of the old one
// belongs to another client.
func TestZnodeOfOldSessionIsNotOurs(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := servers(t)
	p := wiretest.NewProxy(t, first(s))
	h := acquire(t, dial(t, p.Addr, shortest), "/l")
	p.Close()
	p.Sever()
	c := dial(t, s)
	if _, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true}); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("%v", err)
	}
	later := acquire(t, c, "/l")
	select {
	case <-h.Lost():
	default:
		t.Error("two have it")
	}
	release(t, later)
}

// TestLostReplyLeavesOneZnode: the reply to a creation is lost, and the session moves to another
// server. In the end the client holds the lock with one set of znodes.
func TestLostReplyLeavesOneZnode(t *testing.T) {
	t.Parallel()
	s := servers(t)
	looker := dial(t, s)
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)
	for _, layout := range []recipes.Layout{recipes.Curator, recipes.Both} {
		create(t, looker, "/"+string(layout), ops.CreateOptions{})
		p.CutReply(wire.OpMulti)
		h, err := recipes.Acquire(t.Context(), c, "/"+string(layout), recipes.LockOptions{Layout: layout})
		if err != nil {
			t.Fatal(err)
		}
		if names := children(t, looker, h.Path()); len(names) != len(h.Nodes()) {
			t.Errorf("%v, held by %v", names, h.Nodes())
		}
		if stat, err := looker.Stat(t.Context(), h.Node()); err != nil || stat.Czxid != h.Fence() {
			t.Errorf("%+v %v, fence %d", stat, err, h.Fence())
		}
		release(t, h)
		if names := children(t, looker, h.Path()); len(names) != 0 {
			t.Errorf("left: %v", names)
		}
	}
}

// TestGivingUpAfterLostReplyLeavesNoZnode: the reply to a creation is lost, and the client gives up
// waiting for it.
func TestGivingUpAfterLostReplyLeavesNoZnode(t *testing.T) {
	t.Parallel()
	s := servers(t)
	looker := dial(t, s)
	create(t, looker, "/l", ops.CreateOptions{})
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)
	ctx, cancel := context.WithCancel(t.Context())
	p.Hold()
	done := make(chan error, 1)
	go func() {
		_, err := recipes.Acquire(ctx, c, "/l", recipes.LockOptions{})
		done <- err
	}()
	until(t, "the znode is there", func() bool { return len(queue(t, looker, "/l")) == 1 })
	cancel()
	p.Sever()
	p.Release()
	began := time.Now()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
	t.Logf("gone after %v", time.Since(began))
	if names := children(t, looker, "/l"); len(names) != 0 || c.Err() != nil {
		t.Errorf("left: %v, %v", names, c.Err())
	}
}

// TestLostReplyBesideStrayZnode: a sibling named "_c_x" beside a creation whose reply is lost.
func TestLostReplyBesideStrayZnode(t *testing.T) {
	t.Parallel()
	s := servers(t)
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)
	create(t, dial(t, s), "/l/_c_x", ops.CreateOptions{})
	p.CutReply(wire.OpMulti)
	release(t, acquire(t, c, "/l"))
	if names := children(t, c, "/l"); len(names) != 1 || names[0] != "_c_x" {
		t.Errorf("left: %v", names)
	}
}

// TestGivingUpLetsTheNextGoOn: a waiter that gives up leaves no znode, and the one behind it goes on.
func TestGivingUpLetsTheNextGoOn(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c := dial(t, s)
	h := acquire(t, c, "/l")
	between := wait(t, dial(t, s), "/l", 2)
	next := wait(t, dial(t, s), "/l", 3)
	between.stop(errTest)
	<-between.done
	if !errors.Is(between.err, errTest) {
		t.Errorf("%v", between.err)
	}
	if names := queue(t, c, "/l"); len(names) != 2 {
		t.Errorf("left: %v", names)
	}
	release(t, h)
	release(t, next.has(t))
}

// TestFailedTryLeavesNoZnode: an attempt without waiting fails while the connection is lost.
func TestFailedTryLeavesNoZnode(t *testing.T) {
	t.Parallel()
	s := servers(t)
	looker := dial(t, s)
	create(t, looker, "/l", ops.CreateOptions{})
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)
	caught, free := p.Catch(wire.OpMulti)
	defer free()
	done := make(chan error, 1)
	go func() {
		_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
		done <- err
	}()
	<-caught // it has seen an empty queue, and another client is faster
	h := acquire(t, looker, "/l")
	p.CutReply(wire.OpMulti) // the creation
	p.CutReply(wire.OpMulti) // the deletion
	free()
	if err := <-done; !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("%v", err)
	}
	if names := queue(t, looker, "/l"); len(names) != 1 {
		t.Errorf("left: %v", names)
	}
	release(t, h)
}

// TestWaitOutlivesConnection: waiters keep their places when they lose the connection.
func TestWaitOutlivesConnection(t *testing.T) {
	t.Parallel()
	const n = 8
	s := servers(t)
	p := wiretest.NewProxy(t, first(s))
	looker := dial(t, s)
	h := acquire(t, looker, "/l")
	var queue []*waiter
	for i := range n {
		queue = append(queue, waitSeenBy(t, dial(t, p.Addr), looker, "/l", i+2))
	}
	p.Close()
	p.Sever()
	release(t, h)
	p.Open()
	for _, w := range queue {
		release(t, w.has(t))
	}
}

// TestSequenceNumbersDecideTheOrder: the rest of a name does not count.
func TestSequenceNumbersDecideTheOrder(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, other := dial(t, s), dial(t, s)
	queued := ops.CreateOptions{Ephemeral: true, Sequential: true}
	ahead := create(t, other, "/l/_c_ffffffff-ffff-4fff-bfff-ffffffffffff-lock-", queued)
	w := wait(t, c, "/l", 2)
	create(t, other, "/l/_c_00000000-0000-4000-8000-000000000000-lock-", queued)
	if !w.waits() {
		t.Errorf("%v", w.err)
	}
	if err := other.Delete(t.Context(), ahead, ops.Any); err != nil {
		t.Fatal(err)
	}
	release(t, w.has(t))
}

// TestParentMayBeDeleted: the path of the lock is deleted again and again, as servers do with
// containers, and no client fails.
func TestParentMayBeDeleted(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, other := dial(t, s), dial(t, s)
	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	deleted := 0
	wg.Go(func() {
		for ctx.Err() == nil {
			if other.Delete(ctx, "/a/l", ops.Any) == nil && other.Delete(ctx, "/a", ops.Any) == nil {
				deleted++
			}
		}
	})
	for range clustertest.EnvInt(t, "RECIPES_TURNS", 50) {
		release(t, acquire(t, c, "/a/l"))
	}
	stop()
	wg.Wait()
	t.Logf("the path was deleted %d times", deleted)
	if c.Err() != nil {
		t.Error(c.Err())
	}
}

// TestSecondReleaseFreesNobody: a second release, or a second request, neither frees nor blocks the
// lock of another client.
func TestSecondReleaseFreesNobody(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, other := dial(t, s), dial(t, s)
	h := acquire(t, c, "/l")
	if _, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true}); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("on the same session: %v", err)
	}
	release(t, h)
	next := acquire(t, other, "/l")
	release(t, h)
	if _, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true}); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("after a second release: %v", err)
	}
	release(t, next)
}

// TestExpiredSessionLeavesNoZnode: a session expires while a creation is on its way. No later session
// gets the znode.
func TestExpiredSessionLeavesNoZnode(t *testing.T) {
	t.Parallel()
	s := servers(t)
	looker := dial(t, s)
	create(t, looker, "/l", ops.CreateOptions{})
	p := wiretest.NewProxy(t, first(s))
	c := dial(t, p.Addr)
	p.Close()
	p.Sever()
	done := make(chan error, 1)
	go func() {
		_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{})
		done <- err
	}()
	closeSession(t, first(s), c)
	p.Open()
	if err := <-done; !errors.Is(err, ops.ErrSessionExpired) {
		t.Errorf("%v", err)
	}
	if names := children(t, looker, "/l"); len(names) != 0 {
		t.Errorf("left: %v", names)
	}
}

// TestTriesLeaveNoZnode: attempts without waiting, at once and one after the other, leave nothing.
func TestTriesLeaveNoZnode(t *testing.T) {
	t.Parallel()
	s := servers(t)
	n := clustertest.EnvInt(t, "RECIPES_TURNS", 40)
	var wg sync.WaitGroup
	var mu sync.Mutex
	count := make(map[string]int)
	for range 4 {
		c := dial(t, s)
		wg.Go(func() {
			for range n {
				h, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
				outcome := "held"
				switch {
				case errors.Is(err, recipes.ErrBusy):
					outcome = "busy"
				case err != nil:
					t.Error(err)
					return
				default:
					if err := h.Release(t.Context()); err != nil {
						t.Error(err)
					}
				}
				mu.Lock()
				count[outcome]++
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	t.Log(fmt.Sprint(count))
	if names := children(t, dial(t, s), "/l"); len(names) != 0 {
		t.Errorf("left: %v", names)
	}
}
