package recipes_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes"
)

// TestWaitsForKnownNamesOnly: a client waits for znodes whose names queue, and neither waits for
// other znodes nor deletes them.
func TestWaitsForKnownNamesOnly(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, other := dial(t, s), dial(t, s)
	queued := ops.CreateOptions{Ephemeral: true, Sequential: true}
	for name, blocks := range map[string]bool{
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock-":    true, // Curator
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-__READ__": true,
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-__WRIT__": true,
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-latch-":   true,
		"0123456789abcdef0123456789abcdef__lock__":         true, // kazoo
		"0123456789abcdef0123456789abcdef__rlock__":        true,
		"_c_0123456789abcdef0123456789abcdef-lock-":        true, // go-zookeeper
		"lock-":                  true,
		"x-72057594037927936-":   true, // ZooKeeper's WriteLock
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
			if blocks != errors.Is(err, recipes.ErrBusy) || (!blocks && err != nil) {
				t.Errorf("%v", err)
			}
			if blocks {
				w := wait(t, c, "/l", 2)
				if !w.waits() {
					t.Errorf("%s is not waited for: %v", ahead, w.err)
				}
				if err := other.Delete(t.Context(), ahead, ops.Any); err != nil {
					t.Fatal(err)
				}
				release(t, w.has(t))
				return
			}
			if h != nil {
				release(t, h)
			}
			if err := other.Delete(t.Context(), ahead, ops.Any); err != nil {
				t.Errorf("it was touched: %v", err)
			}
		})
	}
}

// TestForeignBehind: a client of another library that came later does not block.
func TestForeignBehind(t *testing.T) {
	t.Parallel()
	s := servers(t)
	h := acquire(t, dial(t, s), "/l")
	c := dial(t, s)
	w := wait(t, c, "/l", 2)
	create(t, dial(t, s), "/l/0123456789abcdef0123456789abcdef__lock__", ops.CreateOptions{Ephemeral: true, Sequential: true})
	release(t, h)
	release(t, w.has(t))
}

// TestUsedUpSequenceNumbersAreRefused: after 2147483647 the servers count from -2147483648. The
// order of the queue is lost then, and no client gets the lock.
func TestUsedUpSequenceNumbersAreRefused(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c := dial(t, s)
	for _, name := range []string{
		"_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock--2147483648", "_c_5b7d64d4-4b5f-4a34-b2e6-3df5a2d0b1d6-lock--000000005",
		"0123456789abcdef0123456789abcdef__lock__-2147483647", "lock-2147483648", "lock-9999999999",
	} {
		p := create(t, c, "/l/"+name, ops.CreateOptions{})
		for _, try := range []bool{true, false} {
			if _, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: try}); !errors.Is(err, recipes.ErrBadLock) {
				t.Errorf("%s: %v", name, err)
			}
		}
		if names := children(t, c, "/l"); len(names) != 1 {
			t.Errorf("%s: left %v", name, names)
		}
		if err := c.Delete(t.Context(), p, ops.Any); err != nil {
			t.Fatal(err)
		}
	}
	release(t, acquire(t, c, "/l"))
}

// TestPathWithoutAQueueIsRefused: a path that can have no queue is refused at once.
func TestPathWithoutAQueueIsRefused(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	leaf := create(t, c, "/ephemeral", ops.CreateOptions{Ephemeral: true})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	closed, err := c.Create(t.Context(), "/closed", nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}})
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]error{
		closed: ops.ErrNoAuth, closed + "/l": ops.ErrNoAuth,
		leaf: ops.ErrNoChildrenForEphemerals, leaf + "/l": ops.ErrNoChildrenForEphemerals, "l": ops.ErrBadPath, "/l/": ops.ErrBadPath,
	} {
		if _, err := recipes.Acquire(ctx, c, path, recipes.LockOptions{Wait: time.Hour}); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", path, err, want)
		}
	}
	if c.Err() != nil {
		t.Errorf("the session is closed: %v", c.Err())
	}
	release(t, acquire(t, c, "/"))
}

// TestCreationAppliedLateIsDeleted: a creation whose reply was lost is applied late. The client does not wait for that
// znode of its own, and deletes it.
func TestCreationAppliedLateIsDeleted(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c := dial(t, s)
	h, between := acquire(t, dial(t, s), "/l"), wait(t, dial(t, s), "/l", 2)
	w := wait(t, c, "/l", 3)
	own := queue(t, c, "/l")[2]
	twin := create(t, c, own[:len(own)-10]+"0000000000", ops.CreateOptions{Ephemeral: true})
	between.stop(nil)
	until(t, "the queue is read again", func() bool { _, ok, err := c.Exists(t.Context(), twin); return !ok && err == nil })
	release(t, h)
	got := w.has(t)
	if nodes := queue(t, c, "/l"); len(nodes) != 1 || got.Node() != nodes[0] || nodes[0] != own {
		t.Errorf("%v, %s held, %s was made late", nodes, got.Node(), twin)
	}
	release(t, got)
}
