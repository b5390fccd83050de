package health

import (
	"errors"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/quorum"
	"github.com/zooctl/zooctl/internal/sys/tcp"
	"github.com/zooctl/zooctl/ops"
)

// nonVotingFollowers is the metric for how many SyncedFollowers are not in the member list. It exists since
// ZooKeeper 3.6. ClickHouse Keeper has it since 26.3, for learners that SyncedFollowers does not include.
const nonVotingFollowers = "synced_non_voting_followers"

// takeCensus sets p.Census, which records which members are up.
func (p *Picture) takeCensus() {
	serving := p.serving()
	switch {
	case p.Members != nil:
		p.censusFromMemberList()
	case len(serving) == 0 || slices.ContainsFunc(serving, func(x Server) bool { return x.membersUnreadable && x.Role != Standalone }):
	default:
		p.censusFromQueriedServers()
	}
}

func newCensus() *quorum.Census {
	return &quorum.Census{Up: make(quorum.Set), Down: make(quorum.Set), Leaders: make(quorum.Set)}
}

// censusFromMemberList builds the census from the member list, by attributing each reply or failure to a member. A
// failed address that may belong to any member is counted in Census.Unplaced.
func (p *Picture) censusFromMemberList() {
	c := newCensus()
	c.Quorum = p.Members.quorum()
	seen := p.servingIDs()
	for _, m := range p.Members.Servers {
		c.Members = append(c.Members, m.ID)
		c.Leaders[m.ID] = true
		if seen[m.ID] {
			c.Up[m.ID] = true
		}
	}

	asked := make(quorum.Set)
	for i := range p.Servers {
		x := &p.Servers[i]
		x.memberID = p.memberOf(x, seen)
		id, identified := x.Member()
		switch {
		case !identified && isDown(x) && !p.clientAddressesComplete():
			c.Unplaced++
		case !identified:
		case x.OnlyLeads():
			c.Up[id] = true
		// With peerType=observer, even a listed voter does not vote.
		case isDown(x), x.Role == Observer && slices.Contains(c.Voters, id):
			c.Down[id] = true
			delete(c.Up, id)
		case x.Role == Follower:
			delete(c.Leaders, id)
		}
		if identified {
			x.ID, asked[id] = id, true
		}
	}

	p.Missing = slices.DeleteFunc(slices.Clone(c.Members), func(id int64) bool { return seen[id] || asked[id] || p.servesApart(id) })
	p.unattributedFailures = min(c.Unplaced, len(p.Missing))
	p.addLeaderInfo(c)
	p.Census = c
}

// servesApart reports whether the server at a member's address has answered as a standalone server, or as part
// of another ensemble.
func (p *Picture) servesApart(id int64) bool {
	return slices.ContainsFunc(p.serving(), func(x Server) bool { return p.isOfOtherEnsemble(&x) && p.memberHasAddress(id, x.Address) })
}

// memberOf returns the member ID of server x, or nil if it is unknown.
func (p *Picture) memberOf(x *Server, seen quorum.Set) *int64 {
	for _, m := range p.Members.Servers {
		answered := slices.Equal(x.servingIDs(), []int64{m.ID}) && !p.isOfOtherEnsemble(x)
		failed := x.Err != nil && !seen[m.ID] && p.memberHasAddress(m.ID, x.Address)
		if answered || failed || (x.OnlyLeads() && x.ID == m.ID) {
			return &m.ID
		}
	}
	return nil
}

// clientAddressesComplete reports whether the member list gives a client address for every member, and every
// serving server was reached at its listed address. If so, a failed address that is not listed cannot belong
// to a member.
func (p *Picture) clientAddressesComplete() bool {
	lacksAddress := func(m Member) bool { return quorum.ClientAddress(m.Peer, m.Client, p.addressing.secure) == "" }
	indirect := func(x Server) bool { return !p.servesAtListedAddress(&x) }
	return !slices.ContainsFunc(p.Members.Servers, lacksAddress) && !slices.ContainsFunc(p.serving(), indirect)
}

// isDown reports whether a server cannot vote. A server that merely rejects this client is not down.
func isDown(x *Server) bool {
	votes := x.Role == Leader || x.Role == Follower
	return x.Err != nil && !x.Unknown() && (!votes || errors.Is(x.Err, ops.ErrNoQuorum))
}

// addLeaderInfo records in c which member is the leader, and how many voters it reports as in sync.
func (p *Picture) addLeaderInfo(c *quorum.Census) {
	leaders := slices.DeleteFunc(p.serving(), func(x Server) bool { return x.Role != Leader || p.isOfOtherEnsemble(&x) })
	if len(leaders) == 1 {
		if id, known := leaders[0].Member(); known {
			c.Leaders = quorum.Set{id: true}
		}
	}

	i := slices.IndexFunc(leaders, func(x Server) bool { _, reported := x.Metrics[SyncedFollowers]; return reported })
	if i < 0 {
		return
	}

	followers := leaders[i].Metrics[SyncedFollowers]
	nonVoting, reported := leaders[i].Metrics[nonVotingFollowers]
	isKeeper := strings.HasPrefix(leaders[i].Version, clickHousePrefix)
	switch {
	case !reported:
		nonVoting = float64(len(p.nonMemberFollowers()))
	case isKeeper: // it counts each server in only one of the two metrics
		nonVoting = 0
	}
	synced := int(followers-nonVoting) + 1

	// The releases of ClickHouse Keeper that lack the metric also count learners, and they count a stopped follower
	// until its log lags far enough. Their number is only an upper bound.
	if !reported && isKeeper {
		c.Synced = &quorum.Range{Min: 1, Max: synced}
		return
	}

	hung := 0 // the leader keeps counting hung followers for syncLimit ticks
	for _, x := range p.Servers {
		if isDown(&x) && !tcp.IsRefused(x.Err) && !errors.Is(x.Err, ops.ErrNoQuorum) {
			hung++
		}
	}
	c.Synced = &quorum.Range{Min: synced - hung, Max: synced}
}

// nonMemberFollowers returns the followers that are not in the member list, because they were removed or not
// yet added.
func (p *Picture) nonMemberFollowers() []Server {
	return slices.DeleteFunc(p.serving(), func(x Server) bool {
		_, isMember := x.Member()
		return p.Members == nil || isMember || x.Role != Follower || len(x.servingIDs()) == 0 || p.isOfOtherEnsemble(&x)
	})
}

// censusFromQueriedServers builds the census without a member list, for a standalone server or ZooKeeper 3.4. It assumes
// that the queried servers are the whole ensemble, and leaves p.Census nil if the replies indicate otherwise.
func (p *Picture) censusFromQueriedServers() {
	alone := slices.IndexFunc(p.Servers, func(x Server) bool { return x.Err == nil && x.Role == Standalone })
	c := newCensus()
	for i := range p.Servers {
		// The index serves as the ID, because a server that is down reports none.
		x, id := &p.Servers[i], int64(i)
		if alone >= 0 && i != alone {
			continue
		}

		x.memberID = &id
		c.Members = append(c.Members, id)
		if x.Role != Observer {
			c.Voters = append(c.Voters, id)
		}
		if x.Err == nil {
			c.Up[id] = true
		}
		c.Down[id] = isDown(x)
		c.Leaders[id] = x.Role == Leader || x.Role == Standalone
	}

	if alone < 0 {
		p.addLeaderInfo(c)
		more := c.Synced != nil && c.Synced.Max > len(c.Voters)
		if more || len(c.Voters) < 2 || len(p.leaders()) == 0 {
			return
		}
		p.Assumed = true
	}

	p.Census = c
}
