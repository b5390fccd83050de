package health_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// TestHealthRatingDetectsSplitBrainLostQuorumAndUnsyncedFollowers uses synthetic samples for states that are hard to
// produce with real servers.
func TestHealthRatingDetectsSplitBrainLostQuorumAndUnsyncedFollowers(t *testing.T) {
	three := health.ParseMembers("server.1=a:1:2;a:3\nserver.2=b:1:2;b:3\nserver.3=c:1:2;c:3\nversion=100000000")
	leader := health.Server{Address: "a", Role: health.Leader, Members: three, Metrics: health.Metrics{health.SyncedFollowers: 2}}
	behind := health.Server{Address: "a", Role: health.Leader, Members: three, Metrics: health.Metrics{health.SyncedFollowers: 1}}
	other := health.Server{Address: "b", Role: health.Leader}
	follower := health.Server{Address: "b", Role: health.Follower}
	alone := health.Server{Address: "c", Role: health.Standalone}
	cutOff := health.Server{Address: "b", Role: health.Leader, Err: errors.New("it does not answer")}
	noQuorum := health.Server{Address: "b", Err: ops.ErrNoQuorum}
	readOnly := health.Server{Address: "b", Role: health.ReadOnly}
	of := func(all ...health.Server) *health.Sample { return &health.Sample{Servers: all} }

	for name, c := range map[string]struct {
		now, before *health.Sample
		level       health.Level
		says        string
	}{
		"all servers are up":                    {now: of(leader, follower)},
		"two leaders once":                      {now: of(leader, other)},
		"two leaders, and one before":           {now: of(leader, other), before: of(leader, follower)},
		"two leaders twice":                     {now: of(leader, other), before: of(leader, other), level: health.Down, says: "a and b each lead an ensemble"},
		"an old leader that is cut off":         {now: of(leader, cutOff), before: of(leader, cutOff), level: health.Degraded, says: "does not answer"},
		"a voting server that was not asked":    {now: of(behind, follower), level: health.Degraded, says: "2 of 3 voting servers are in sync: writes stop if one more is lost"},
		"a standalone server":                   {now: of(alone)},
		"a standalone server beside a follower": {now: of(follower, alone), level: health.Down, says: "not one ensemble"},
		"no quorum":                             {now: of(noQuorum), level: health.Down, says: "no quorum"},
		"a read-only server":                    {now: of(leader, readOnly), level: health.Degraded, says: "reads alone"},
	} {
		v := health.Judge(c.now, c.before)
		text := ""
		for _, x := range v.Troubles {
			text += x.What + "\n"
		}

		assert.Equal(t, c.level, v.Level, "Judge, %s: Level", name)
		assert.Contains(t, text, c.says, "Judge, %s: reported problems", name)
		if c.level == health.Healthy {
			assert.Empty(t, text, "Judge, %s: reported problems", name)
		}
	}
}
