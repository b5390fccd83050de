package recipes_test

import (
	"errors"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
)

func settled(t *testing.T, c *ops.Conn, paths ...string) *recipes.Held {
	t.Helper()
	h, err := recipes.AcquireAll(t.Context(), c, paths, recipes.LockOptions{Terms: recipes.Terms{Delay: time.Millisecond}})
	if err == nil {
		err = h.Settle(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestRepeatedReleaseKeepsTheMarkersOfTheNextHolder(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	proxy := wiretest.NewProxy(t, s)
	first, other := settled(t, clustertest.Dial(t, proxy.Addr), "/a", "/b"), clustertest.Dial(t, s)
	proxy.Close()
	proxy.CutReply(wire.OpMulti)
	released := make(chan error, 1)
	go func() { released <- first.Release(t.Context()) }()
	settled(t, other, "/a", "/b")
	proxy.Open()
	if err := <-released; err != nil {
		t.Fatal(err)
	}
	for _, marker := range []string{"/a.held", "/b.held"} {
		if _, err := other.Stat(t.Context(), marker); err != nil {
			t.Errorf("the delay no longer covers the next holder: %v", err)
		}
	}
}

func TestSecondTakeOfAnIDEndsWhenTheFirstHasThePermit(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	c := clustertest.Dial(t, s)
	if _, err := recipes.TakePermit(t.Context(), c, "/s", "a", 1, recipes.LockOptions{}); err != nil {
		t.Fatal(err)
	}
	var taken []chan error
	for i, id := range []string{"b", "c", "b"} {
		own, done := clustertest.Dial(t, s), make(chan error, 1)
		taken = append(taken, done)
		go func() { // ends with the test
			_, err := recipes.TakePermit(t.Context(), own, "/s", id, 0, recipes.LockOptions{Wait: time.Minute})
			done <- err
		}()
		clustertest.Until(t, id+" waits", func() bool {
			_, _, waiters, err := recipes.Permits(t.Context(), c, "/s")
			return err == nil && len(waiters) == i+1
		})
	}
	_, err := recipes.GivePermit(t.Context(), c, "/s", "a")
	if err := errors.Join(err, <-taken[0], <-taken[2]); err != nil {
		t.Error(err)
	}
}

// Apache ZooKeeper gives this number to every further child, so the order of the queue is lost.
func TestLastSequenceNumberIsRefused(t *testing.T) {
	t.Parallel()
	if _, err := recipes.InLine("/e", []string{"_c_ffffffff-ffff-4fff-bfff-ffffffffffff-latch-2147483647"}); !errors.Is(err, recipes.ErrBadLock) {
		t.Errorf("got %v", err)
	}
}
