package barrier_test

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func TestLatchOpensWithTheLastHit(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := clustertest.Start(t, 3)
	c := clustertest.Dial(t, s)
	const n = 5
	if _, err := barrier.MakeLatch(t.Context(), c, "/a/latch", n); err != nil {
		t.Fatal(err)
	}
	var passed []<-chan error
	for range 3 {
		w := clustertest.Dial(t, s)
		passed = append(passed, begin(t, func(ctx context.Context) error { return barrier.PassLatch(ctx, w, "/a/latch", false) }))
	}
	var wg sync.WaitGroup
	for i := range n - 1 {
		h := clustertest.Dial(t, s)
		wg.Go(func() {
			for range 3 { // counts once
				if _, err := barrier.Hit(t.Context(), h, "/a/latch", string(rune('a'+i))); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if err := barrier.PassLatch(t.Context(), c, "/a/latch", true); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("open after %d hits of %d: %v", n-1, n, err)
	}
	if l, err := barrier.Hit(t.Context(), c, "/a/latch", "last"); err != nil || !l.Open || l.Hits != n {
		t.Errorf("%+v %v", l, err)
	}
	for _, err := range passed {
		if err := <-err; err != nil {
			t.Error(err)
		}
	}
}

func TestLatchOpensAlthoughTheLastHitterWasKilled(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	if _, err := barrier.MakeLatch(t.Context(), c, "/latch", 1); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), "/latch/h-killed", nil, ops.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := barrier.PassLatch(t.Context(), c, "/latch", true); err != nil {
		t.Error(err)
	}
}
