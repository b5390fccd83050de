package barrier_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func TestCopiedValueDoesNotAdmitWaitingProcess(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c, waiter := testzk.Dial(t, servers), testzk.Dial(t, servers)
	joined := runAsync(t, func(ctx context.Context) error { return barrier.NewMeeting("/b", 2).Join(ctx, waiter) })
	awaitWatches(t, servers, 2)

	must.Get(c.Set(t.Context(), "/b", recipelayout.FormatMeeting(2, 999), ops.Any))(t)
	testwait.Until(t, "the waiting process has repaired the value or passed", func() bool {
		data, _, _ := c.Get(t.Context(), "/b")
		return string(data) == "2 -1" || len(joined) > 0
	})
	require.Empty(t, joined, "results of Join before the second process arrived")

	require.NoError(t, barrier.NewMeeting("/b", 2).Join(t.Context(), c), "Join of the second process")
	require.NoError(t, <-joined, "Join of the first process")
}
