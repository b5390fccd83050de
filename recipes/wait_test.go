package recipes_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
)

func TestTryLockWritesNothingWhenLockIsBusy(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c, other := dial(t, s), dial(t, s)
	try := recipes.LockOptions{Try: true}
	h, err := recipes.Acquire(t.Context(), c, "/p/l", try)
	require.NoError(t, err, "Acquire")

	stat := func() ops.Stat {
		t.Helper()
		require.NoError(t, other.Sync(t.Context(), "/p/l"))
		st := must.Get(other.Stat(t.Context(), "/p/l"))(t)
		return st
	}

	before := stat()
	for range 3 {
		_, err := recipes.Acquire(t.Context(), other, "/p/l", try)
		assert.ErrorIs(t, err, recipes.ErrBusy, "Acquire")
	}
	assert.Equal(t, before, stat(), "stat of the lock path after the failed attempts")
	assert.Equal(t, int32(3), before.Cversion, "child version after the first Acquire")

	release(t, h)
	for range 20 { // a released lock must be available at once, whichever server the client uses
		h, err = recipes.Acquire(t.Context(), other, "/p/l", try)
		require.NoError(t, err, "Acquire")
		release(t, h)
		c, other = other, c
	}
}

// TestConcurrentTryLocksHaveOneWinner checks that exactly one of several concurrent non-blocking Acquire calls
// succeeds, and that the others delete their znodes.
func TestConcurrentTryLocksHaveOneWinner(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	var mu sync.Mutex
	var held []*recipes.Held
	var wg sync.WaitGroup
	for range 6 {
		c := dial(t, s)
		wg.Go(func() {
			h, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
			if err != nil && !errors.Is(err, recipes.ErrBusy) {
				t.Errorf("Acquire returned %v, want nil or ErrBusy", err)
			}
			mu.Lock()
			defer mu.Unlock()
			if h != nil {
				held = append(held, h)
			}
		})
	}
	wg.Wait()

	if len(held) != 1 {
		t.Fatalf("%v clients acquired the lock, want 1", len(held))
	}
	assert.Len(t, queuedNodes(t, dial(t, s), "/l"), 1, "remaining znodes")
	release(t, held[0])
}

func TestTimedOutOrCanceledAcquireLeavesNoZnode(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	h := acquire(t, dial(t, s), "/l")
	c := dial(t, s)

	_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Wait: 100 * time.Millisecond})
	assert.ErrorIs(t, err, recipes.ErrWaitTimeout, "Acquire with a wait limit")
	assert.EqualError(t, err, "lock /l: "+recipes.ErrWaitTimeout.Error(), "Acquire with a wait limit")
	assert.Len(t, queuedNodes(t, c, "/l"), 1, "remaining znodes")

	ended, cancel := context.WithCancelCause(t.Context())
	cancel(errTest)
	_, err = recipes.Acquire(ended, c, "/l", recipes.LockOptions{})
	assert.ErrorIs(t, err, errTest, "Acquire")
	assert.Len(t, queuedNodes(t, c, "/l"), 1, "remaining znodes")
	assert.NoError(t, c.Err(), "the session must stay open")
	release(t, h)
}

// This test lets Acquire time out before the reply to its create request arrives. The
// client must find and delete the znodes after it reconnects.
func TestLockAttemptThatTimesOutDuringCreateLeavesNoZnode(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	k := wiretest.NewProxy(t, firstServer(s))
	c, other := dial(t, k.Addr), dial(t, s)
	create(t, other, "/l", ops.CreateOptions{})
	require.NoError(t, c.Sync(t.Context(), "/l"))

	k.Mute()
	waiting, endWait := context.WithCancelCause(t.Context())
	defer endWait(nil)
	done := make(chan error, 1)
	go func() {
		_, err := recipes.Acquire(waiting, c, "/l", recipes.LockOptions{})
		done <- err
	}()
	testwait.Until(t, "the lock znode exists", func() bool { return len(queuedNodes(t, other, "/l")) == 1 })

	endWait(recipes.ErrWaitTimeout)
	k.Sever()

	assert.ErrorIs(t, <-done, recipes.ErrWaitTimeout, "Acquire")
	assert.Empty(t, children(t, other, "/l"), "remaining znodes")
	assert.NoError(t, c.Err(), "the session must stay open")
}

func TestClientKeepsWaitingForLockAfterItsZnodesAreDeleted(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c := dial(t, s)
	h := acquire(t, dial(t, s), "/l")
	w := startWaiter(t, dial(t, s), "/l", 2)

	clients, err := recipes.Contenders(t.Context(), c, "/l")
	if err == nil {
		err = recipes.Break(t.Context(), c, clients[1])
	}
	require.NoError(t, err, "Break")
	testwait.Until(t, "the waiter rejoins the queue", func() bool { return len(queuedNodes(t, c, "/l")) == 2 })
	if !w.isWaiting() {
		t.Errorf("Acquire returned %v, want it to keep waiting", w.err)
	}

	release(t, h)
	got := w.awaitHeld(t)
	assert.Equal(t, []string{got.Node()}, queuedNodes(t, c, "/l"), "queued clients")
	release(t, got)
}

// A client that acquires several locks must check all of its lock znodes when it has finished waiting. Its znode for
// one lock may have been deleted while it waited for another lock.
func TestAcquiringTwoLocksFailsIfOneLockZnodeIsDeleted(t *testing.T) {
	t.Parallel()
	for busy, free := range map[string]string{"/a": "/b", "/b": "/a"} {
		t.Run("waiting for "+busy[1:], func(t *testing.T) {
			t.Parallel()

			s := startEnsemble(t)
			c, waiter := dial(t, s), dial(t, s)
			h := acquire(t, c, busy)
			place := must.Get(recipes.Enter(t.Context(), waiter, []string{"/a", "/b"}, recipes.LockOptions{}))(t)

			require.NoError(t, c.DeleteSurely(t.Context(), queuedNodes(t, c, free)...))
			release(t, h)
			require.NoError(t, waiter.Sync(t.Context(), "/"))
			assert.ErrorIs(t, place.First(t.Context()), lease.ErrDeleted, "First after the znode under %v was deleted", free)
		})
	}
}
