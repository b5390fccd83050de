package barrier_test

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// runAsync runs f in a goroutine and returns a channel for its result. The context is canceled when the test
// finishes.
func runAsync(t *testing.T, f func(ctx context.Context) error) <-chan error {
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	done := make(chan error, 1)
	var wg sync.WaitGroup
	wg.Go(func() { done <- f(ctx) })
	t.Cleanup(func() {
		cancel()
		wg.Wait()
	})
	return done
}

// awaitWatches waits until the servers have n watches.
func awaitWatches(t *testing.T, servers string, n int) {
	t.Helper()
	testwait.Until(t, "the watches are set", func() bool { return testzk.Watches(t, servers) == n })
}

func TestChangingDataOfBarrierZnodeDoesNotUnblockWaiter(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 3)
	c := testzk.Dial(t, s)
	require.NoError(t, barrier.Close(t.Context(), c, "/a/b"))
	waiter := testzk.Dial(t, s)
	passed := runAsync(t, func(ctx context.Context) error { return barrier.Pass(ctx, waiter, "/a/b", false) })

	for range 3 { // each change fires the watch, and the waiter must set it again
		awaitWatches(t, s, 1)
		_, err := c.Set(t.Context(), "/a/b", []byte("changed"), ops.Any)
		require.NoError(t, err, "Set")
	}

	awaitWatches(t, s, 1)
	select {
	case err := <-passed:
		t.Fatalf("Pass returned %v, want it to block while the gate is closed", err)
	default:
	}

	require.NoError(t, barrier.Open(t.Context(), c, "/a/b"))
	assert.NoError(t, <-passed, "Pass after Open")
}

// A waiting client must pass the barrier even if the barrier is opened and closed again while the client is
// disconnected.
func TestWaiterPassesBarrierThatOpensOnlyBriefly(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 3)
	c := testzk.Dial(t, s)
	k := wiretest.NewProxy(t, testzk.First(s))
	waiter := testzk.Dial(t, k.Addr)
	require.NoError(t, barrier.Close(t.Context(), c, "/b"))
	passed := runAsync(t, func(ctx context.Context) error { return barrier.Pass(ctx, waiter, "/b", false) })
	awaitWatches(t, s, 1)

	k.Close()
	k.Mute()
	require.NoError(t, errors.Join(barrier.Open(t.Context(), c, "/b"), barrier.Close(t.Context(), c, "/b")))

	k.Open()
	k.Sever()
	assert.NoError(t, <-passed, "Pass")
}
