package localcluster_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
)

// The test pauses the leader and immediately calls Kill with the argument "leader". No new leader has been elected yet,
// so Kill must wait for the election and then kill the winner.
func TestRequestToKillLeaderWaitsUntilALeaderIsElected(t *testing.T) {
	testkind.Embedded(t, "selectors are the same for both engines")
	ctx := useTempStateDir(t)
	c, _ := startCluster(t, ctx, localcluster.Spec{Name: "elect", Size: 3})
	must.Get(c.Pause(ctx, []string{"leader"}))(t)
	st, err := c.Kill(ctx, []string{"leader"})
	require.NoError(t, err, "kill the new leader")
	assert.Equal(t, 1, count(states(st), "paused"), "kill the new leader: number of paused servers in %v", states(st))
	assert.Equal(t, 1, count(states(st), "killed"), "kill the new leader: number of killed servers in %v", states(st))
}
