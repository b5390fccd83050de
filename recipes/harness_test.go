package recipes_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// Short names for what every test here uses.
const (
	patience = clustertest.Patience
	shortest = clustertest.Shortest
)

var (
	dial     = clustertest.Dial
	first    = clustertest.First
	until    = clustertest.Until
	children = clustertest.Children
	watches  = clustertest.Watches
)

// servers starts an ensemble.
func servers(t *testing.T) string {
	t.Helper()
	return clustertest.Start(t, 3)
}

// create makes a znode and returns its path.
func create(t *testing.T, c *ops.Conn, path string, opts ops.CreateOptions) string {
	t.Helper()
	opts.Parents = true
	p, err := c.Create(t.Context(), path, nil, opts)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// queue returns the first znode of each client in the queue at path.
func queue(t *testing.T, c *ops.Conn, path string) []string {
	t.Helper()
	clients, err := recipes.Contenders(t.Context(), c, path)
	if err != nil {
		t.Fatal(err)
	}
	nodes := make([]string, len(clients))
	for i, q := range clients {
		nodes[i] = q.Node
	}
	return nodes
}

// acquire asks for a lock that must be had.
func acquire(t *testing.T, c *ops.Conn, path string) *recipes.Held {
	t.Helper()
	return acquireAs(t, c, path, recipes.LockOptions{})
}

func acquireAs(t *testing.T, c *ops.Conn, path string, opts recipes.LockOptions) *recipes.Held {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	h, err := recipes.Acquire(ctx, c, path, opts)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func release(t *testing.T, h *recipes.Held) {
	t.Helper()
	if err := h.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// isLost waits for the loss of a lock.
func isLost(t *testing.T, h *recipes.Held) error {
	t.Helper()
	select {
	case <-h.Lost():
		return h.Err()
	case <-time.After(patience):
		t.Fatal("the lock is not lost")
		return nil
	}
}

// waiter is an Acquire under way.
type waiter struct {
	held *recipes.Held
	err  error
	done chan struct{}
	stop context.CancelCauseFunc
}

// wait asks for a lock in the background, until the test ends. It returns when
// it queues, as the last of n.
func wait(t *testing.T, c *ops.Conn, path string, n int) *waiter {
	t.Helper()
	return waitSeenBy(t, c, c, path, n)
}

// waitSeenBy is wait, with a session of its own to look for the znode.
func waitSeenBy(t *testing.T, c, looker *ops.Conn, path string, n int) *waiter {
	t.Helper()
	return waitAs(t, c, looker, path, n, recipes.LockOptions{})
}

func waitAs(t *testing.T, c, looker *ops.Conn, path string, n int, opts recipes.LockOptions) *waiter {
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
	until(t, fmt.Sprintf("%d queue", n), func() bool { return len(queue(t, looker, path)) == n })
	return w
}

// has waits until the lock is held.
func (w *waiter) has(t *testing.T) *recipes.Held {
	t.Helper()
	select {
	case <-w.done:
	case <-time.After(patience):
		t.Fatal("the lock is not given")
	}
	if w.err != nil {
		t.Fatal(w.err)
	}
	return w.held
}

// waits says whether the lock is still waited for.
func (w *waiter) waits() bool {
	select {
	case <-w.done:
		return false
	default:
		return true
	}
}
