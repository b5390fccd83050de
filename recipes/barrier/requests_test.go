package barrier_test

import (
	"context"
	"maps"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// The number of requests of one waiting process does not depend on the number of processes.
func TestWaitingTakesFewRequests(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := clustertest.Start(t, 3)
	other := clustertest.Dial(t, s)
	p := wiretest.NewProxy(t, clustertest.First(s))
	c := clustertest.Dial(t, p.Addr)
	sent := func(what string, want wiretest.Counts) {
		t.Helper()
		if got := p.Counts(); !maps.Equal(got, want) {
			t.Errorf("%s sends %v, want %v", what, got, want)
		}
	}

	// If the server of c lags and lacks the path, the process reads the path's ACL twice.
	create := func(path string, data []byte) {
		t.Helper()
		if _, err := other.Create(t.Context(), path, data, ops.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		if err := c.Sync(t.Context(), path); err != nil {
			t.Fatal(err)
		}
		sent("the test", wiretest.Counts{wire.OpSync: 1})
	}

	// A gate: one read to wait, and none after it opens.
	if err := barrier.Close(t.Context(), other, "/gate"); err != nil {
		t.Fatal(err)
	}
	passed := begin(t, func(ctx context.Context) error { return barrier.Pass(ctx, c, "/gate", false) })
	armed(t, s, 1)
	if err := barrier.Open(t.Context(), other, "/gate"); err != nil {
		t.Fatal(err)
	}
	if err := <-passed; err != nil {
		t.Fatal(err)
	}
	sent("a process at a gate", wiretest.Counts{wire.OpSync: 1, wire.OpGetData: 1})

	// A meeting: read the parent and its ACL, create the znode and verify the ACL, read both, and read the parent again at the opening.
	create("/meeting", []byte("2 -1"))
	met := begin(t, func(ctx context.Context) error { return barrier.NewMeeting("/meeting", 2).Join(ctx, c) })
	armed(t, s, 2)
	if err := barrier.NewMeeting("/meeting", 2).Join(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	if err := <-met; err != nil {
		t.Fatal(err)
	}
	sent("a process at a meeting", wiretest.Counts{wire.OpGetACL: 2, wire.OpCreate: 1, wire.OpGetData: 4})

	// A double barrier: create and watch the znode, read the number of members, and at the opening who is in.
	create("/double", nil)
	in := begin(t, func(ctx context.Context) error {
		_, err := barrier.Enter(ctx, c, "/double", 2)
		return err
	})
	clustertest.Until(t, "it waits", func() bool { return p.Peek()[wire.OpGetData] == 2 })
	if err := c.Sync(t.Context(), "/double"); err != nil { // answered after the last of them
		t.Fatal(err)
	}
	if _, err := barrier.Enter(t.Context(), other, "/double", 2); err != nil {
		t.Fatal(err)
	}
	if err := <-in; err != nil {
		t.Fatal(err)
	}
	sent("a process that enters a double barrier", wiretest.Counts{wire.OpGetACL: 1, wire.OpCreate: 1, wire.OpExists: 2, wire.OpGetData: 3, wire.OpSync: 1})
}
