package recipes_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestReleaseFreesLockEvenIfContextIsCanceled(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	h := acquire(t, c, "/l")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	assert.NoError(t, h.Release(ctx), "Release")
	assert.Empty(t, queuedNodes(t, c, "/l"), "queued clients after Release")
}

func TestLockIsEventuallyFreedAfterReleaseTimesOut(t *testing.T) {
	t.Parallel()

	ensemble := clustertest.Start(t, 1)
	p := wiretest.NewProxy(t, testzk.First(ensemble))
	h := acquire(t, dial(t, p.Addr), "/l")
	next := startWaiter(t, dial(t, ensemble), "/l", 2)

	p.Close()
	p.Sever()
	ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	assert.Error(t, h.Release(ctx), "Release without a reachable server")

	p.Open()
	next.awaitHeld(t)
}

func TestLockContextIsCanceledWhenLockIsReleasedOrLost(t *testing.T) {
	t.Parallel()

	c := dial(t, clustertest.Start(t, 1))
	released, lost := acquire(t, c, "/released"), acquire(t, c, "/lost")
	ofReleased, ofLost := released.Context(t.Context()), lost.Context(t.Context())

	release(t, released)
	require.Error(t, ofReleased.Err(), "context created before the release")
	require.Error(t, released.Context(t.Context()).Err(), "context created after the release")
	require.NoError(t, ofLost.Err(), "context of a lock that is still held")

	require.NoError(t, c.Delete(t.Context(), lost.Node(), ops.Any))
	awaitLoss(t, lost)
	<-ofLost.Done()
	for _, ctx := range []context.Context{ofLost, lost.Context(t.Context())} {
		why := context.Cause(ctx)
		assert.ErrorIs(t, why, lease.ErrDeleted, "cancellation cause after the lock was lost")
		assert.ErrorIs(t, why, runner.ErrNoLease, "cancellation cause after the lock was lost")
	}
}

// AcquireAll and Enter must reject an empty list of lock paths. In contrast, AcquirePermit accepts a permit count of
// zero, which means "use the semaphore's current count".
func TestLockingAnEmptyListOfPathsFails(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	_, err := recipes.AcquireAll(ctx, c, nil, recipes.LockOptions{})
	assert.ErrorIs(t, err, ops.ErrBadPath, "AcquireAll without paths")
	_, err = recipes.Enter(ctx, c, nil, recipes.LockOptions{})
	assert.ErrorIs(t, err, ops.ErrBadPath, "Enter without paths")
	for _, n := range []int{2, 0} { // passing 0 keeps the semaphore's current number of permits
		h, err := recipes.AcquirePermit(ctx, c, "/s", n, recipes.LockOptions{Try: true})
		require.NoError(t, err, "AcquirePermit with %v permits", n)
		defer release(t, h)
	}
}
