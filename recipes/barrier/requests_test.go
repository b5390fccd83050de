package barrier_test

import (
	"context"
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// The test counts the requests of each type that a waiting participant sends. It covers every kind of barrier.
func TestWaitingAtBarrierSendsNoUnnecessaryRequests(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	s := clustertest.Start(t, 3)
	other := testzk.Dial(t, s)
	p := wiretest.NewProxy(t, testzk.First(s))
	c := testzk.Dial(t, p.Addr)
	assertRequests := func(what string, want wiretest.Counts) {
		t.Helper()
		if got := p.Counts(); !maps.Equal(got, want) {
			t.Errorf("%s sends %v, want %v", what, got, want)
		}
	}

	// Sync after creating each znode, so that c's server knows about the znode. A lagging server would cause an extra
	// getACL request, which would change the request counts.
	create := func(path string, data []byte) {
		t.Helper()
		_, err := other.Create(t.Context(), path, data, ops.CreateOptions{})
		require.NoError(t, err, "Create")
		require.NoError(t, c.Sync(t.Context(), path))
		assertRequests("the test", wiretest.Counts{wire.OpSync: 1})
	}

	// A client that waits in Pass reads the barrier znode once to set a watch, and sends no request after the barrier
	// opens.
	require.NoError(t, barrier.Close(t.Context(), other, "/gate"))
	passed := runAsync(t, func(ctx context.Context) error { return barrier.Pass(ctx, c, "/gate", false) })
	awaitWatches(t, s, 1)
	require.NoError(t, barrier.Open(t.Context(), other, "/gate"))
	require.NoError(t, <-passed)
	assertRequests("a process at a gate", wiretest.Counts{wire.OpSync: 1, wire.OpGetData: 1})

	// Join waits until two participants have arrived. The first participant sends one create request, two getACL
	// requests and four getData requests. The last getData request is sent when the barrier opens.
	create("/meeting", []byte("2 -1"))
	met := runAsync(t, func(ctx context.Context) error { return barrier.NewMeeting("/meeting", 2).Join(ctx, c) })
	awaitWatches(t, s, 2)
	require.NoError(t, barrier.NewMeeting("/meeting", 2).Join(t.Context(), other))
	require.NoError(t, <-met)
	assertRequests("a process at a meeting", wiretest.Counts{wire.OpGetACL: 2, wire.OpCreate: 1, wire.OpGetData: 4})

	// At a double barrier, a participant creates and watches its own znode, and counts the participants. When the
	// barrier opens, the participant sends one more read request to learn whether it was admitted.
	create("/double", nil)
	in := runAsync(t, func(ctx context.Context) error {
		_, err := barrier.Enter(ctx, c, "/double", 2)
		return err
	})
	testwait.Until(t, "the participant is waiting", func() bool { return p.Peek()[wire.OpGetData] == 2 })
	require.NoError(t, c.Sync(t.Context(), "/double")) // replies arrive in order, so the earlier reads have finished
	_, err := barrier.Enter(t.Context(), other, "/double", 2)
	require.NoError(t, err, "Enter")
	require.NoError(t, <-in)
	assertRequests("a process that enters a double barrier", wiretest.Counts{wire.OpGetACL: 1, wire.OpCreate: 1, wire.OpExists: 2, wire.OpGetData: 3, wire.OpSync: 1})
}
