package recipes_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// TestAcquireIgnoresChildrenThatAreNotNamedLikeLockZnodes checks that a client waits for the lock znodes of known
// client libraries. It must neither wait for other znodes nor delete them.
func TestAcquireIgnoresChildrenThatAreNotNamedLikeLockZnodes(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c, other := dial(t, s), dial(t, s)
	queued := ops.CreateOptions{Ephemeral: true, Sequential: true}
	for name, blocks := range map[string]bool{
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock-":    true, // the name format of Apache Curator
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-__READ__": true,
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-__WRIT__": true,
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-latch-":   true,
		"0123456789abcdef0123456789abcdef__lock__":         true, // the name format of the Python client kazoo
		"0123456789abcdef0123456789abcdef__rlock__":        true,
		"_c_0123456789abcdef0123456789abcdef-lock-":        true, // the name format of the go-zookeeper client
		"lock-":                  true,
		"x-72057594037927936-":   true, // the name format of ZooKeeper's WriteLock recipe
		"0000000000-n_":          true,
		"entry-":                 false,
		"block-":                 false,
		"_c_x":                   false,
		"-foreign":               false,
		"zzz":                    false,
		strings.Repeat("x", 300): false,
		"lock-of-":               false,
		"0123456789abcdef0123456789abcdef__lock__00000000x": false,
	} {
		t.Run(name, func(t *testing.T) {
			ahead := create(t, other, "/l/"+name, queued)
			h, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
			if blocks {
				assert.ErrorIs(t, err, recipes.ErrBusy, "Acquire behind a lock znode")
			} else {
				assert.NoError(t, err, "Acquire behind an unrelated znode")
			}

			if blocks {
				w := startWaiter(t, c, "/l", 2)
				if !w.isWaiting() {
					t.Errorf("Acquire returned %v, want it to wait for %v", w.err, ahead)
				}
				require.NoError(t, other.Delete(t.Context(), ahead, ops.Any))
				release(t, w.awaitHeld(t))
				return
			}

			if h != nil {
				release(t, h)
			}
			assert.NoError(t, other.Delete(t.Context(), ahead, ops.Any), "the unrelated znode must still exist")
		})
	}
}

func TestLockWaiterIsNotBlockedByKazooClientThatArrivedLater(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	h := acquire(t, dial(t, s), "/l")
	c := dial(t, s)
	w := startWaiter(t, c, "/l", 2)
	create(t, dial(t, s), "/l/0123456789abcdef0123456789abcdef__lock__", ops.CreateOptions{Ephemeral: true, Sequential: true})

	release(t, h)
	release(t, w.awaitHeld(t))
}

// TestAcquireRejectsOverflowedSequenceNumbers checks that no client gets the lock once ZooKeeper's 32-bit sequence
// counter has overflowed, because the order of the queue is then unknown.
func TestAcquireRejectsOverflowedSequenceNumbers(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c := dial(t, s)
	for _, name := range []string{
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock--2147483648", "_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock--000000005",
		"0123456789abcdef0123456789abcdef__lock__-2147483647", "lock-2147483648", "lock-9999999999",
	} {
		p := create(t, c, "/l/"+name, ops.CreateOptions{})
		for _, try := range []bool{true, false} {
			_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: try})
			assert.ErrorIs(t, err, recipes.ErrBadLock, "Acquire behind %v", name)
		}
		assert.Len(t, children(t, c, "/l"), 1, "remaining znodes, including %v", name)
		require.NoError(t, c.Delete(t.Context(), p, ops.Any))
	}

	release(t, acquire(t, c, "/l"))
}

// The test checks that Acquire fails without waiting if the path is malformed, read-only or
// ephemeral.
func TestAcquireRejectsMalformedReadOnlyOrEphemeralPath(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	leaf := create(t, c, "/ephemeral", ops.CreateOptions{Ephemeral: true})
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	closed := must.Get(c.Create(t.Context(), "/closed", nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}}))(t)

	for path, want := range map[string]error{
		closed: ops.ErrNoAuth, closed + "/l": ops.ErrNoAuth,
		leaf: ops.ErrNoChildrenForEphemerals, leaf + "/l": ops.ErrNoChildrenForEphemerals, "l": ops.ErrBadPath, "/l/": ops.ErrBadPath,
	} {
		_, err := recipes.Acquire(ctx, c, path, recipes.LockOptions{Wait: time.Hour})
		assert.ErrorIs(t, err, want, "Acquire(%q)", path)
	}

	assert.NoError(t, c.Err(), "the session must stay open")
	release(t, acquire(t, c, "/"))
}

// TestWaitingClientDeletesItsDuplicateLockZnode simulates a create request that is applied after the client has already
// retried it. The client must delete the duplicate znode instead of waiting for it.
func TestWaitingClientDeletesItsDuplicateLockZnode(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c := dial(t, s)
	h, between := acquire(t, dial(t, s), "/l"), startWaiter(t, dial(t, s), "/l", 2)
	w := startWaiter(t, c, "/l", 3)
	own := queuedNodes(t, c, "/l")[2]
	duplicate := create(t, c, own[:len(own)-10]+"0000000000", ops.CreateOptions{Ephemeral: true})

	between.stop(nil)
	testwait.Until(t, "the waiter deletes the duplicate", func() bool { _, ok, err := c.Exists(t.Context(), duplicate); return !ok && err == nil })

	release(t, h)
	got := w.awaitHeld(t)
	nodes := queuedNodes(t, c, "/l")
	require.Len(t, nodes, 1, "queued clients")
	assert.Equal(t, nodes[0], got.Node(), "the holder's znode")
	assert.Equal(t, own, nodes[0], "the original znode must remain")
	release(t, got)
}
