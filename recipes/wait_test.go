package recipes_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
)

// TestTryWritesNothingBehindOthers: an attempt without waiting writes nothing if another client is in the queue.
func TestTryWritesNothingBehindOthers(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c, other := dial(t, s), dial(t, s)
	try := recipes.LockOptions{Try: true}
	h, err := recipes.Acquire(t.Context(), c, "/p/l", try)
	if err != nil {
		t.Fatal(err)
	}
	stat := func() ops.Stat {
		t.Helper()
		if err := other.Sync(t.Context(), "/p/l"); err != nil {
			t.Fatal(err)
		}
		st, err := other.Stat(t.Context(), "/p/l")
		if err != nil {
			t.Fatal(err)
		}
		return st
	}
	before := stat()
	for range 3 {
		if _, err := recipes.Acquire(t.Context(), other, "/p/l", try); !errors.Is(err, recipes.ErrBusy) {
			t.Errorf("busy: %v", err)
		}
	}
	if after := stat(); after != before || before.Cversion != 3 {
		t.Errorf("%+v, before %+v", after, before)
	}
	release(t, h)
	for range 20 { // what was released is free, on every server
		h, err = recipes.Acquire(t.Context(), other, "/p/l", try)
		if err != nil {
			t.Fatal(err)
		}
		release(t, h)
		c, other = other, c
	}
}

// TestTryTogether: of many clients that try at once, one at most gets the lock, and the others leave
// nothing.
func TestTryTogether(t *testing.T) {
	t.Parallel()
	s := servers(t)
	var mu sync.Mutex
	var held []*recipes.Held
	var wg sync.WaitGroup
	for range 6 {
		c := dial(t, s)
		wg.Go(func() {
			h, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Try: true})
			if err != nil && !errors.Is(err, recipes.ErrBusy) {
				t.Error(err)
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
		t.Fatalf("%d have it", len(held))
	}
	if names := queue(t, dial(t, s), "/l"); len(names) != 1 {
		t.Errorf("left: %v", names)
	}
	release(t, held[0])
}

// TestEndedWaitLeavesNoZnode: a client that waits in vain leaves no znode, whatever ends the wait.
func TestEndedWaitLeavesNoZnode(t *testing.T) {
	t.Parallel()
	s := servers(t)
	h := acquire(t, dial(t, s), "/l")
	c := dial(t, s)
	_, err := recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Wait: 100 * time.Millisecond})
	if !errors.Is(err, recipes.ErrWaitTimeout) || err.Error() != "lock /l: "+recipes.ErrWaitTimeout.Error() {
		t.Errorf("%v", err)
	}
	if names := queue(t, c, "/l"); len(names) != 1 {
		t.Errorf("left: %v", names)
	}
	ended, cancel := context.WithCancelCause(t.Context())
	cancel(errTest)
	if _, err := recipes.Acquire(ended, c, "/l", recipes.LockOptions{}); !errors.Is(err, errTest) {
		t.Errorf("%v", err)
	}
	if names := queue(t, c, "/l"); len(names) != 1 || c.Err() != nil {
		t.Errorf("left: %v, %v", names, c.Err())
	}
	release(t, h)
}

// TestUnansweredCreate: the znode of a creation that was not answered before the
// wait ended is found and deleted, on the next connection.
func TestUnansweredCreate(t *testing.T) {
	t.Parallel()
	s := servers(t)
	k := wiretest.NewProxy(t, first(s))
	c, other := dial(t, k.Addr), dial(t, s)
	create(t, other, "/l", ops.CreateOptions{})
	if err := c.Sync(t.Context(), "/l"); err != nil {
		t.Fatal(err)
	}
	k.Mute()
	waiting, endWait := context.WithCancelCause(t.Context())
	defer endWait(nil)
	done := make(chan error, 1)
	go func() {
		_, err := recipes.Acquire(waiting, c, "/l", recipes.LockOptions{})
		done <- err
	}()
	until(t, "the znode is there", func() bool { return len(queue(t, other, "/l")) == 1 })
	endWait(recipes.ErrWaitTimeout)
	k.Sever()
	if err := <-done; !errors.Is(err, recipes.ErrWaitTimeout) {
		t.Errorf("%v", err)
	}
	if names := children(t, other, "/l"); len(names) != 0 || c.Err() != nil {
		t.Errorf("left: %v, %v", names, c.Err())
	}
}

// TestDeletedWhileWaiting: a waiter whose znodes are deleted queues again.
func TestDeletedWhileWaiting(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c := dial(t, s)
	h := acquire(t, dial(t, s), "/l")
	w := wait(t, dial(t, s), "/l", 2)
	clients, err := recipes.Contenders(t.Context(), c, "/l")
	if err == nil {
		err = recipes.Break(t.Context(), c, clients[1])
	}
	if err != nil {
		t.Fatal(err)
	}
	until(t, "it queues again", func() bool { return len(queue(t, c, "/l")) == 2 })
	if !w.waits() {
		t.Errorf("%v", w.err)
	}
	release(t, h)
	got := w.has(t)
	if names := queue(t, c, "/l"); !slices.Equal(names, []string{got.Node()}) {
		t.Errorf("%v, held by %s", names, got.Node())
	}
	release(t, got)
}

// A waiter for several locks must not take what it saw before its wait for the truth.
func TestDeletedWhileWaitingForAnotherLock(t *testing.T) {
	t.Parallel()
	for busy, free := range map[string]string{"/a": "/b", "/b": "/a"} {
		t.Run("waiting for "+busy[1:], func(t *testing.T) {
			t.Parallel()
			s := servers(t)
			c, waiter := dial(t, s), dial(t, s)
			h := acquire(t, c, busy)
			place, err := recipes.Enter(t.Context(), waiter, []string{"/a", "/b"}, recipes.LockOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if err := c.DeleteSurely(t.Context(), queue(t, c, free)...); err != nil {
				t.Fatal(err)
			}
			release(t, h)
			if err := waiter.Sync(t.Context(), "/"); err != nil {
				t.Fatal(err)
			}
			if err := place.First(t.Context()); !errors.Is(err, lease.ErrDeleted) {
				t.Errorf("it is the first at %s without a znode there: %v", free, err)
			}
		})
	}
}
