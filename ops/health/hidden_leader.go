package health

import (
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
)

// With leaderServes=no, an Apache ZooKeeper leader replies exactly like a server without a quorum.
// errLeaderNotServing marks a server identified as such a leader, and errNoQuorumOrLeader marks a server that
// could be either.
var (
	errLeaderNotServing = errors.New("it leads, and takes no clients, as with leaderServes=no")
	errNoQuorumOrLeader = errtext.New(ops.ErrNoQuorum, "it runs but serves no requests: it has no quorum, or is the leader and has leaderServes=no")
)

// findHiddenLeader identifies a leader that runs with leaderServes=no. If followers can commit, there must be
// a leader. If all voters but one are followers or not running, the remaining voter is that leader.
func (p *Picture) findHiddenLeader() {
	serving := p.serving()
	hasRole := func(role Role) bool {
		return slices.ContainsFunc(serving, func(x Server) bool { return x.Role == role })
	}
	if !hasRole(Follower) || hasRole(Leader) || hasRole("") {
		return
	}

	var idle []*Server
	for i := range p.Servers {
		if x := &p.Servers[i]; x.Role == "" && errors.Is(x.Err, ops.ErrNoQuorum) && !errors.Is(x.Err, errNoCommit) {
			x.Err = errNoQuorumOrLeader
			idle = append(idle, x)
		}
	}

	if p.Members == nil {
		return
	}
	seen := p.servingIDs()
	candidates := slices.DeleteFunc(p.Members.quorum().Voters, func(id int64) bool {
		return seen[id] || slices.ContainsFunc(p.Servers, func(x Server) bool { return tcp.IsRefused(x.Err) && p.memberHasAddress(id, x.Address) })
	})
	if len(candidates) != 1 {
		return
	}

	for _, x := range idle {
		id := p.memberOf(x, seen)
		if (id != nil && *id == candidates[0]) || (id == nil && len(idle) == 1 && !p.clientAddressesComplete()) {
			x.Err = errLeaderNotServing
			x.Role = Leader
			x.ID = candidates[0]
			x.Unseen = []Unseen{{"srvr", errLeaderNotServing.Error()}}
			return
		}
	}
}
