package recipes_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// minSessionTimeout makes the servers grant their shortest session timeout.
const minSessionTimeout = testzk.Shortest

var (
	dial        = testzk.Dial
	firstServer = testzk.First
	children    = clustertest.Children
	watchCount  = testzk.Watches
)

// startEnsemble starts three servers and returns their connection string.
func startEnsemble(t *testing.T) string {
	t.Helper()
	return clustertest.Start(t, 3)
}

// create creates a znode and any missing parents, and returns its path.
func create(t *testing.T, c *ops.Conn, path string, opts ops.CreateOptions) string {
	t.Helper()
	opts.Parents = true
	p := must.Get(c.Create(t.Context(), path, nil, opts))(t)
	return p
}

// queuedNodes returns one znode for each client that holds or waits for the lock at path.
func queuedNodes(t *testing.T, c *ops.Conn, path string) []string {
	t.Helper()
	clients := must.Get(recipes.Contenders(t.Context(), c, path))(t)
	nodes := make([]string, len(clients))
	for i, q := range clients {
		nodes[i] = q.Node
	}
	return nodes
}

// acquire acquires the lock at path, or fails the test.
func acquire(t *testing.T, c *ops.Conn, path string) *recipes.Held {
	t.Helper()
	return acquireWith(t, c, path, recipes.LockOptions{})
}

func acquireWith(t *testing.T, c *ops.Conn, path string, opts recipes.LockOptions) *recipes.Held {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	h := must.Get(recipes.Acquire(ctx, c, path, opts))(t)
	return h
}

func release(t *testing.T, h *recipes.Held) {
	t.Helper()
	require.NoError(t, h.Release(t.Context()))
}

// awaitLoss waits until the lock is lost and returns the reason.
func awaitLoss(t *testing.T, h *recipes.Held) error {
	t.Helper()
	select {
	case <-h.Lost():
		return h.Err()
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the lock is lost")
		return nil
	}
}

// waiter is a request for a lock or permit that runs in the background.
type waiter struct {
	held *recipes.Held
	err  error
	done chan struct{}
	stop context.CancelCauseFunc
}

// startWaiter calls Acquire in the background and returns once the wait queue holds n clients. The call is canceled
// when the test finishes.
func startWaiter(t *testing.T, c *ops.Conn, path string, n int) *waiter {
	t.Helper()
	return startObservedWaiter(t, c, c, path, n)
}

// startObservedWaiter requests a lock in the background, using the connection c. It polls through a second
// connection, observer, and returns once n clients hold or wait for the lock.
func startObservedWaiter(t *testing.T, c, observer *ops.Conn, path string, n int) *waiter {
	t.Helper()
	return startWaiterWith(t, c, observer, path, n, recipes.LockOptions{})
}

func startWaiterWith(t *testing.T, c, observer *ops.Conn, path string, n int, opts recipes.LockOptions) *waiter {
	t.Helper()
	ctx, stop := context.WithCancelCause(t.Context())
	w := &waiter{done: make(chan struct{}), stop: stop}
	go func() {
		defer close(w.done)
		w.held, w.err = recipes.Acquire(ctx, c, path, opts)
	}()
	t.Cleanup(func() {
		stop(nil)
		<-w.done
	})

	testwait.Until(t, fmt.Sprintf("%d clients are queued", n), func() bool { return len(queuedNodes(t, observer, path)) == n })
	return w
}

// awaitHeld waits until the lock is held.
func (w *waiter) awaitHeld(t *testing.T) *recipes.Held {
	t.Helper()
	select {
	case <-w.done:
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the waiter acquires the lock")
	}
	require.NoError(t, w.err, "the waiter's request")
	return w.held
}

// isWaiting reports whether the request is still blocked.
func (w *waiter) isWaiting() bool {
	select {
	case <-w.done:
		return false
	default:
		return true
	}
}
