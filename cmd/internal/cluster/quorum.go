package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/zooctl/zooctl/localcluster"
)

const (
	electionTimeout      = 20 * time.Second
	electionPollInterval = 50 * time.Millisecond
)

// awaitElection gives a running cluster time to elect a leader, and returns its latest status. Its servers may just
// have been restarted, for example by a parallel call. It does not wait if injected faults rule out a quorum.
func awaitElection(ctx context.Context, s localcluster.Status) localcluster.Status {
	c, err := localcluster.Open(s.Name)
	if err != nil {
		return s
	}

	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	for ctx.Err() == nil && canFormQuorum(s) && !hasLeader(s) {
		time.Sleep(electionPollInterval)
		latest, err := c.Status(ctx)
		if err != nil || !latest.Up {
			break
		}
		s = latest
	}
	return s
}

// hasLeader ignores followers, because a follower keeps its role for a while after its leader is gone.
func hasLeader(s localcluster.Status) bool {
	return slices.ContainsFunc(s.Nodes, func(n localcluster.NodeStatus) bool { return n.State == "leader" || n.State == "standalone" })
}

// canFormQuorum reports whether the injected faults let some server reach a majority. The servers' roles alone
// would not do, because a server keeps its role until it notices a pause or a partition through a timeout.
func canFormQuorum(s localcluster.Status) bool {
	awake := slices.DeleteFunc(slices.Clone(s.Nodes), func(n localcluster.NodeStatus) bool { return n.State == "paused" })
	return slices.ContainsFunc(awake, func(n localcluster.NodeStatus) bool {
		reachable := 0
		for _, peer := range awake {
			if !slices.Contains(n.CutTo, peer.ID) && !slices.Contains(n.CutFrom, peer.ID) {
				reachable++
			}
		}
		return reachable > len(s.Nodes)/2
	})
}
