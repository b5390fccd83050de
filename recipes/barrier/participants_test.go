package barrier_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// ZooKeeper's description of the recipe lets each participant choose its name.
func TestDoubleBarrierCountsEphemeralChildWithAnyName(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	other := clustertest.Dial(t, servers)
	must.Get(other.Create(t.Context(), "/b/notes", nil, ops.CreateOptions{Parents: true}))(t)
	must.Get(other.Create(t.Context(), "/b/web1", nil, ops.CreateOptions{Ephemeral: true}))(t)

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	m, err := barrier.Enter(ctx, clustertest.Dial(t, servers), "/b", 2)
	require.NoError(t, err, "Enter")

	short, cancelShort := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancelShort()
	require.ErrorIs(t, m.Leave(short), context.DeadlineExceeded, "Leave while the other participant is still there")
}
