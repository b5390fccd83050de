package recipes_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestReleaseFreesTheLockAfterItsContextHasEnded(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	h := acquire(t, c, "/l")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := h.Release(ctx); err != nil {
		t.Error(err)
	}
	if left := queue(t, c, "/l"); len(left) > 0 {
		t.Errorf("the lock is still held: %q", left)
	}
}

func TestReleaseGoesOnAfterTheCallerHasGivenUp(t *testing.T) {
	t.Parallel()
	ensemble := clustertest.Start(t, 1)
	p := wiretest.NewProxy(t, clustertest.First(ensemble))
	h := acquire(t, dial(t, p.Addr), "/l")
	next := wait(t, dial(t, ensemble), "/l", 2)
	p.Close()
	p.Sever()
	ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	if err := h.Release(ctx); err == nil {
		t.Error("released without a server")
	}
	p.Open()
	next.has(t)
}

func TestContextEndsWithTheLock(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	released, lost := acquire(t, c, "/released"), acquire(t, c, "/lost")
	ofReleased, ofLost := released.Context(t.Context()), lost.Context(t.Context())
	release(t, released)
	if ofReleased.Err() == nil || released.Context(t.Context()).Err() == nil || ofLost.Err() != nil {
		t.Fatalf("after the release: %v; while held: %v", ofReleased.Err(), ofLost.Err())
	}
	if err := c.Delete(t.Context(), lost.Node(), ops.Any); err != nil {
		t.Fatal(err)
	}
	isLost(t, lost)
	<-ofLost.Done()
	for _, ctx := range []context.Context{ofLost, lost.Context(t.Context())} {
		if why := context.Cause(ctx); !errors.Is(why, lease.ErrDeleted) || !errors.Is(why, runner.ErrNoLease) {
			t.Errorf("after the loss: %v", why)
		}
	}
}

func TestZeroValuesOfLocks(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	if _, err := recipes.AcquireAll(ctx, c, nil, recipes.LockOptions{}); !errors.Is(err, ops.ErrBadPath) {
		t.Errorf("AcquireAll without paths: %v", err)
	}
	if _, err := recipes.Enter(ctx, c, nil, recipes.LockOptions{}); !errors.Is(err, ops.ErrBadPath) {
		t.Errorf("Enter without paths: %v", err)
	}
	for _, n := range []int{2, 0} { // 0 leaves the number of permits as it is
		h, err := recipes.AcquirePermit(ctx, c, "/s", n, recipes.LockOptions{Try: true})
		if err != nil {
			t.Fatalf("a permit of %d: %v", n, err)
		}
		defer release(t, h)
	}
}
