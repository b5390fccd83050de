package recipes_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

func acquireWithDelay(t *testing.T, c *ops.Conn, paths ...string) *recipes.Held {
	t.Helper()
	h, err := recipes.AcquireAll(t.Context(), c, paths, recipes.LockOptions{Terms: recipes.Terms{Delay: time.Millisecond}})
	if err == nil {
		err = h.Settle(t.Context())
	}
	require.NoError(t, err, "Settle")
	return h
}

func TestRetriedReleaseDoesNotDeleteZnodesOfNextLockHolder(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	proxy := wiretest.NewProxy(t, s)
	first, other := acquireWithDelay(t, testzk.Dial(t, proxy.Addr), "/a", "/b"), testzk.Dial(t, s)

	proxy.Close()
	proxy.CutReply(wire.OpMulti)
	released := make(chan error, 1)
	go func() { released <- first.Release(t.Context()) }()

	acquireWithDelay(t, other, "/a", "/b")
	proxy.Open()
	require.NoError(t, <-released, "Release")

	for _, marker := range []string{"/a.held", "/b.held"} {
		_, err := other.Stat(t.Context(), marker)
		assert.NoError(t, err, "the next holder's marker %v must still exist", marker)
	}
}

func TestConcurrentSemaphoreRequestsWithSameIDShareOnePermit(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	c := testzk.Dial(t, s)
	_, err := recipes.TakePermit(t.Context(), c, "/s", "a", 1, recipes.LockOptions{})
	require.NoError(t, err, "TakePermit")

	var taken []chan error
	for i, id := range []string{"b", "c", "b"} {
		own, done := testzk.Dial(t, s), make(chan error, 1)
		taken = append(taken, done)
		go func() { // this goroutine exits when the test's context is canceled
			_, err := recipes.TakePermit(t.Context(), own, "/s", id, 0, recipes.LockOptions{Wait: testwait.Timeout})
			done <- err
		}()
		testwait.Until(t, id+" waits", func() bool {
			_, _, waiters, err := recipes.Permits(t.Context(), c, "/s")
			return err == nil && len(waiters) == i+1
		})
	}

	_, err = recipes.GivePermit(t.Context(), c, "/s", "a")
	assert.NoError(t, errors.Join(err, <-taken[0], <-taken[2]), "GivePermit for a, and both TakePermit calls for b")
}

// Once its sequence counter reaches 2147483647, Apache ZooKeeper gives that number to every new child, so the order
// of the queue is unknown.
func TestSortingLockWaitersFailsIfSequenceNumberIsMaxInt32(t *testing.T) {
	t.Parallel()
	_, err := recipes.InLine("/e", []string{"_c_ffffffff-ffff-4fff-bfff-ffffffffffff-latch-2147483647"})
	assert.ErrorIs(t, err, recipes.ErrBadLock, "InLine")
}
