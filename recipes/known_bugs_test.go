package recipes_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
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
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// The tests in this file cover bugs that have occurred in other ZooKeeper lock implementations.

// TestNewSessionDoesNotInheritLockOfPreviousSession checks that a process with a new session does not treat the lock
// znode of its previous session as its own.
func TestNewSessionDoesNotInheritLockOfPreviousSession(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	s := startEnsemble(t)
	p := wiretest.NewProxy(t, firstServer(s))
	h := acquire(t, dial(t, p.Addr, minSessionTimeout), "/l")

	p.Close()
	p.Sever()

	c := dial(t, s)
	_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
	assert.ErrorIs(t, err, recipes.ErrBusy, "Acquire")

	later := acquire(t, c, "/l")
	select {
	case <-h.Lost():
	default:
		t.Error("the new session acquired the lock before the old holder reported its loss")
	}
	release(t, later)
}

// This test drops the reply to the request that creates the lock znodes. After reconnecting, the client must hold
// the lock and must not have created duplicates.
func TestLostCreateReplyLeavesNoDuplicateZnodes(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	observer := dial(t, s)
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)

	for _, layout := range []recipes.Layout{recipes.Curator, recipes.Both} {
		create(t, observer, "/"+string(layout), ops.CreateOptions{})
		p.CutReply(wire.OpMulti)
		h := must.Get(recipes.Acquire(t.Context(), c, "/"+string(layout), recipes.LockOptions{Layout: layout}))(t)

		assert.Len(t, children(t, observer, h.Path()), len(h.Nodes()), "children of the lock path")
		stat, err := observer.Stat(t.Context(), h.Node())
		assert.NoError(t, err, "Stat")
		assert.Equal(t, h.Fence(), stat.Czxid, "the fencing token must be the znode's czxid")

		release(t, h)
		assert.Empty(t, children(t, observer, h.Path()), "remaining znodes")
	}
}

// TestCanceledAcquireLeavesNoZnodeIfCreateReplyIsLost cancels Acquire before the reply to its create request
// arrives, and then drops that reply. Acquire must still delete the znodes that it created.
func TestCanceledAcquireLeavesNoZnodeIfCreateReplyIsLost(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	observer := dial(t, s)
	create(t, observer, "/l", ops.CreateOptions{})
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)

	ctx, cancel := context.WithCancel(t.Context())
	p.Hold()
	done := make(chan error, 1)
	go func() {
		_, err := recipes.Acquire(ctx, c, "/l", recipes.LockOptions{})
		done <- err
	}()
	testwait.Until(t, "the lock znode exists", func() bool { return len(queuedNodes(t, observer, "/l")) == 1 })

	cancel()
	p.Sever()
	p.Release()

	began := time.Now()
	assert.ErrorIs(t, <-done, context.Canceled, "canceled Acquire")
	t.Logf("Acquire returned after %v", time.Since(began))
	assert.Empty(t, children(t, observer, "/l"), "remaining znodes")
	assert.NoError(t, c.Err(), "the session must stay open")
}

// After a lost reply, Acquire searches the children of the lock path for its own znode. A child with the malformed name
// "_c_x" must not disturb that search.
func TestAcquireIgnoresMalformedSiblingZnodeAfterLostCreateReply(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)
	create(t, dial(t, s), "/l/_c_x", ops.CreateOptions{})

	p.CutReply(wire.OpMulti)
	release(t, acquire(t, c, "/l"))

	names := children(t, c, "/l")
	require.Len(t, names, 1, "remaining znodes")
	assert.Equal(t, "_c_x", names[0], "remaining znodes")
}

// TestCanceledWaiterDoesNotBlockNextWaiter checks that a canceled waiter deletes its znodes, so that the next
// waiter can acquire the lock.
func TestCanceledWaiterDoesNotBlockNextWaiter(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c := dial(t, s)
	h := acquire(t, c, "/l")
	between := startWaiter(t, dial(t, s), "/l", 2)
	next := startWaiter(t, dial(t, s), "/l", 3)

	between.stop(errTest)
	<-between.done
	assert.ErrorIs(t, between.err, errTest, "canceled Acquire")
	assert.Len(t, queuedNodes(t, c, "/l"), 2, "remaining znodes")

	release(t, h)
	release(t, next.awaitHeld(t))
}

// TestFailedTryLockLeavesNoZnode checks that a non-blocking Acquire that loses a race deletes its znodes, even if
// the replies to both its create and its delete are lost.
func TestFailedTryLockLeavesNoZnode(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	observer := dial(t, s)
	create(t, observer, "/l", ops.CreateOptions{})
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)

	caught, free := p.Catch(wire.OpMulti)
	defer free()
	done := make(chan error, 1)
	go func() {
		_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
		done <- err
	}()

	<-caught // the client has seen an empty queue; now let another client acquire the lock first
	h := acquire(t, observer, "/l")

	p.CutReply(wire.OpMulti) // drop the reply to the create
	p.CutReply(wire.OpMulti) // drop the reply to the delete
	free()

	assert.ErrorIs(t, <-done, recipes.ErrBusy, "non-blocking Acquire")
	assert.Len(t, queuedNodes(t, observer, "/l"), 1, "remaining znodes")
	release(t, h)
}

func TestWaitersKeepOrderAfterReconnect(t *testing.T) {
	t.Parallel()

	const n = 8
	s := startEnsemble(t)
	p := wiretest.NewProxy(t, firstServer(s))
	observer := dial(t, s)
	h := acquire(t, observer, "/l")
	var queue []*waiter
	for i := range n {
		queue = append(queue, startObservedWaiter(t, dial(t, p.Addr), observer, "/l", i+2))
	}

	p.Close()
	p.Sever()
	release(t, h)
	p.Open()

	for _, w := range queue {
		release(t, w.awaitHeld(t))
	}
}

// TestWaitersAreOrderedBySequenceNumber checks that waiters are ordered by sequence number, regardless of the rest
// of the znode name.
func TestWaitersAreOrderedBySequenceNumber(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c, other := dial(t, s), dial(t, s)

	queued := ops.CreateOptions{Ephemeral: true, Sequential: true}
	ahead := create(t, other, "/l/_c_ffffffff-ffff-4fff-bfff-ffffffffffff-lock-", queued)
	w := startWaiter(t, c, "/l", 2)
	create(t, other, "/l/_c_00000000-0000-4000-8000-000000000000-lock-", queued)
	if !w.isWaiting() {
		t.Errorf("Acquire returned %v, want it to wait for the lower sequence number", w.err)
	}

	require.NoError(t, other.Delete(t.Context(), ahead, ops.Any))
	release(t, w.awaitHeld(t))
}

// The test repeatedly deletes the lock's parent znodes, as the servers do with empty containers.
func TestAcquireSucceedsWhileAnotherClientDeletesParentZnodes(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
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

	for range testzk.EnvInt(t, "RECIPES_TURNS", 50) {
		release(t, acquire(t, c, "/a/l"))
	}

	stop()
	wg.Wait()
	t.Logf("the path was deleted %d times", deleted)
	assert.NoError(t, c.Err(), "the session must stay open")
}

// TestReleasingLockTwiceDoesNotAffectNextHolder checks that a lock is not reentrant, and that releasing it twice does
// not release the next holder's lock.
func TestReleasingLockTwiceDoesNotAffectNextHolder(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c, other := dial(t, s), dial(t, s)

	h := acquire(t, c, "/l")
	_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
	assert.ErrorIs(t, err, recipes.ErrBusy, "second Acquire on the holder's session")

	release(t, h)
	next := acquire(t, other, "/l")
	release(t, h)
	_, err = recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
	assert.ErrorIs(t, err, recipes.ErrBusy, "Acquire after the previous holder released twice")

	release(t, next)
}

// TestAcquireFailsAndLeavesNoZnodeIfSessionExpires expires the session while Acquire is waiting for a connection.
// Acquire must fail instead of creating its znodes on a new session.
func TestAcquireFailsAndLeavesNoZnodeIfSessionExpires(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	observer := dial(t, s)
	create(t, observer, "/l", ops.CreateOptions{})
	p := wiretest.NewProxy(t, firstServer(s))
	c := dial(t, p.Addr)

	p.Close()
	p.Sever()
	done := make(chan error, 1)
	go func() {
		_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{})
		done <- err
	}()

	closeSession(t, firstServer(s), c)
	p.Open()

	assert.ErrorIs(t, <-done, ops.ErrSessionExpired, "Acquire on an expired session")
	assert.Empty(t, children(t, observer, "/l"), "remaining znodes")
}

func TestRepeatedNonBlockingLockAttemptsLeaveNoZnode(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	n := testzk.EnvInt(t, "RECIPES_TURNS", 40)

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
					t.Errorf("Acquire returned %v, want nil or ErrBusy", err)
					return
				default:
					assert.NoError(t, h.Release(t.Context()), "Release")
				}

				mu.Lock()
				count[outcome]++
				mu.Unlock()
			}
		})
	}
	wg.Wait()

	t.Log(fmt.Sprint(count))
	assert.Empty(t, children(t, dial(t, s), "/l"), "remaining znodes")
}
