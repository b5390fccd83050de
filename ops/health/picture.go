package health

import (
	"errors"
	"maps"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/quorum"
	"github.com/zooctl/zooctl/ops"
)

// Picture is an analysed [Sample]. It has one entry per server instead of one per address, and includes the
// state of the quorum.
type Picture struct {
	Sample // with one entry for each server, however many addresses it has

	Members *Members // member list; nil for a standalone server or if it is unavailable
	Missing []int64  // members that no reply or failure could be attributed to
	Assumed bool     // there is no member list, so the queried servers are taken as the whole ensemble

	// Census records which members are up, for quorum calculations inside zooctl. It is nil if no server is
	// serving or the members are unknown.
	Census *quorum.Census

	ownSessions          map[int64]bool // the Monitor's sessions
	memberSources        []Server       // servers that reported the current version of the member list
	unreached            []Server       // discovered addresses that failed, and may be wrong
	unattributedFailures int            // number of failed addresses assumed to belong to members in Missing
}

// Picture merges the addresses that belong to the same server, and determines which members are up.
func (s *Sample) Picture() *Picture {
	p := &Picture{Sample: *s, ownSessions: make(map[int64]bool)}
	for _, x := range s.Servers {
		for _, session := range append([]int64{x.Session}, x.probeSessions...) {
			p.ownSessions[session] = true
		}
	}

	p.Members = p.authoritativeMembers()
	p.memberSources = slices.DeleteFunc(p.serving(), func(x Server) bool {
		return p.Members == nil || x.Members == nil || x.Members.Version != p.Members.Version || p.isOfOtherEnsemble(&x)
	})
	p.mergeAliases()
	p.dropRedundant()
	p.findHiddenLeader()
	p.takeCensus()
	return p
}

// IsClient reports whether a session belongs to a client other than the Monitor.
func (p *Picture) IsClient(session int64) bool { return session != 0 && !p.ownSessions[session] }

// Drifts reports whether the servers disagree on the member list.
func (p *Picture) Drifts() bool {
	return p.Members != nil && slices.ContainsFunc(p.serving(), func(x Server) bool {
		return x.Members != nil && !x.Members.equivalent(p.Members, p.addressing.hosts)
	})
}

// authoritativeMembers chooses among the member lists that the servers reported. If they span several
// ensembles, it uses the ensemble with the most serving servers. It then prefers the leader's list, the
// newest, and the most common, in that order.
func (p *Picture) authoritativeMembers() *Members {
	listing := slices.DeleteFunc(p.serving(), func(x Server) bool { return x.Members == nil || x.Role == Standalone })
	var best *Members
	var bestRank []int64
	for _, x := range listing {
		var related, same int64
		for _, other := range listing {
			related += boolToInt(x.Members.sharesMember(other.Members, p.addressing.hosts))
			same += boolToInt(x.Members.equivalent(other.Members, p.addressing.hosts))
		}

		leads := boolToInt(x.Role == Leader)
		if rank := []int64{related, leads, x.Members.Version, same}; slices.Compare(rank, bestRank) > 0 {
			best, bestRank = x.Members, rank
		}
	}
	return best
}

func boolToInt(yes bool) int64 {
	if yes {
		return 1
	}
	return 0
}

// isOfOtherEnsemble reports whether the serving server x is outside the ensemble that p.Members describes.
func (p *Picture) isOfOtherEnsemble(x *Server) bool {
	return p.Members != nil && (x.Role == Standalone || (x.Members != nil && !x.Members.sharesMember(p.Members, p.addressing.hosts)))
}

// mergeAliases merges the entries that refer to the same server, recording the extra addresses in Aliases.
func (p *Picture) mergeAliases() {
	var all []Server
	for _, x := range p.Servers {
		if x.origin.configuredAddress != "" {
			x.Aliases = append(slices.Clone(x.Aliases), x.origin.configuredAddress)
		}

		i := slices.IndexFunc(all, func(y Server) bool { return p.sameServer(&x, &y) })
		if i < 0 {
			all = append(all, x)
			continue
		}

		kept := all[i]
		// Prefer the listed address, because the other address may be a load balancer.
		if p.servesAtListedAddress(&x) && !p.servesAtListedAddress(&kept) {
			kept, x = x, kept
		}

		names := slices.Concat(kept.Aliases, x.Aliases, []string{x.Address})
		slices.Sort(names)
		kept.Aliases = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == kept.Address })
		all[i] = kept
	}
	p.Servers = all
}

// servesAtListedAddress reports whether x is serving at its address from the member list.
func (p *Picture) servesAtListedAddress(x *Server) bool {
	return p.Members != nil && len(x.servingIDs()) == 1 && !p.isOfOtherEnsemble(x) && p.memberHasAddress(x.ID, x.Address)
}

// memberHasAddress reports whether the member lists assign address to the member id. Followers' lists take precedence,
// because after a restart with a changed zoo.cfg, an Apache ZooKeeper leader reports the old list from its
// snapshot.
func (p *Picture) memberHasAddress(id int64, address string) bool {
	byLeader, elsewhere := false, false
	for _, x := range p.memberSources {
		listed := x.Members.memberHasAddress(id, address, &p.addressing)
		switch {
		case x.Role == Leader:
			byLeader = byLeader || listed
		case listed:
			return true
		default:
			elsewhere = elsewhere || x.Members.clientAddress(id, &p.addressing) != ""
		}
	}
	return byLeader && !elsewhere
}

func (p *Picture) sameServer(x, y *Server) bool {
	switch {
	case x.Err != nil && y.Err != nil:
		return p.addressing.hosts.SameAddress(x.Address, y.Address)
	case x.Err == nil && y.Err == nil && x.Address == y.Address:
		return true
	case len(x.servingIDs()) != 1 || !slices.Equal(x.servingIDs(), y.servingIDs()) || p.isOfOtherEnsemble(x) != p.isOfOtherEnsemble(y):
		return false
	case x.Members == nil || x.Role == Standalone: // every standalone server has the same id
		return sameProcess(x, y) == quorum.Yes
	}
	return !haveDuplicateID(x, y)
}

// haveDuplicateID reports whether x and y are different servers with the same ID.
func haveDuplicateID(x, y *Server) bool {
	return len(x.servingIDs()) == 1 && slices.Equal(x.servingIDs(), y.servingIDs()) && x.isNewSession && y.isNewSession && sameProcess(x, y) == quorum.No
}

// sameProcess infers from their session IDs whether x and y are the same server process. Apache ZooKeeper
// seeds its session counter with its start time in milliseconds times 65536, so nearby IDs come from the same
// process. ClickHouse Keeper counts from 1, which allows no conclusion.
func sameProcess(x, y *Server) quorum.Answer {
	const near, counter = 1 << 15, 1 << 32
	switch distance := x.Session - y.Session; {
	case uint64(x.Session) < counter || uint64(y.Session) < counter:
		return quorum.CannotTell
	case -near < distance && distance < near:
		return quorum.Yes
	}
	return quorum.No
}

// dropRedundant removes these entries from p.Servers:
//
//   - a load balancer whose backends all have their own entries
//   - a failed IP address of a host name that works at another IP address, if all members are serving
//   - a failed discovered address, unless the failure shows that its member is down
//
// A discovered address whose failure is inconclusive is moved to p.unreached.
func (p *Picture) dropRedundant() {
	seen, single := p.servingIDs(), make(quorum.Set)
	for _, x := range p.Servers {
		if len(x.servingIDs()) == 1 && !p.isOfOtherEnsemble(&x) {
			single[x.ID] = true
		}
	}

	complete := slices.ContainsFunc(p.serving(), func(x Server) bool { return x.Role == Standalone })
	if p.Members != nil {
		complete = !slices.ContainsFunc(p.Members.Servers, func(m Member) bool { return !seen[m.ID] })
	}

	var kept []Server
	for _, x := range p.Servers {
		switch {
		case len(x.Behind) > 0 && !slices.ContainsFunc(x.Behind, func(id int64) bool { return !single[id] }):
		case x.Err == nil:
			kept = append(kept, x)
		// The address is another interface of a server.
		case x.origin.configuredAddress != "" && complete && p.hasServingAlias(x.origin.configuredAddress):
		case !x.origin.discovered || p.Members == nil:
			kept = append(kept, x)
		case seen[x.origin.memberID] || !p.memberHasAddress(x.origin.memberID, x.Address):
		case p.failureProvesDown(&x):
			kept = append(kept, x)
		default:
			p.unreached = append(p.unreached, x)
		}
	}
	p.Servers = kept
}

func (p *Picture) hasServingAlias(name string) bool {
	return slices.ContainsFunc(p.serving(), func(x Server) bool { return slices.Contains(x.Aliases, name) })
}

// failureProvesDown reports whether a failure at a discovered address shows that the server is down. It does only
// if another member was reached at its listed address. Otherwise the members may be on an unreachable
// network, or the guessed port may be wrong.
func (p *Picture) failureProvesDown(failed *Server) bool {
	if failed.mayLackPlaintextPort() {
		return false
	}

	_, port := quorum.SplitHostPorts(failed.Address)
	return slices.ContainsFunc(p.Servers, func(x Server) bool {
		_, own := quorum.SplitHostPorts(x.Address)
		return p.servesAtListedAddress(&x) && (!failed.origin.portGuessed || own == port)
	})
}

// mayLackPlaintextPort reports whether a discovered server may have failed only because it requires TLS. A member
// whose server line has only a TLS port can still have a plaintext port, through clientPort in its zoo.cfg. A reply
// from ZooKeeper shows that it does.
func (s *Server) mayLackPlaintextPort() bool {
	replied := s.Role != "" || errors.Is(s.Err, ops.ErrNoQuorum)
	return s.origin.listsOnlyTLS && !replied
}

// servingIDs returns the IDs of this ensemble's servers that are serving.
func (p *Picture) servingIDs() quorum.Set {
	all := make(quorum.Set)
	for _, x := range p.Servers {
		if p.isOfOtherEnsemble(&x) {
			continue
		}
		for _, id := range x.servingIDs() {
			all[id] = true
		}
	}
	return all
}

// Serving returns the sorted IDs of this ensemble's servers that accepted a session, including any that are
// not in the member list.
func (p *Picture) Serving() []int64 { return slices.Sorted(maps.Keys(p.servingIDs())) }

// hasLeaderConflict reports whether the servers show more than one leader or epoch.
func (p *Picture) hasLeaderConflict() bool {
	return len(p.leaders()) > 1 || len(p.epochs()) > 1
}

// leaders returns the addresses of the serving servers that report being the leader.
func (p *Picture) leaders() []string {
	var all []string
	for _, x := range p.serving() {
		if x.Role == Leader {
			all = append(all, x.Address)
		}
	}
	return all
}

// epochs returns the addresses of the ensemble's servers by their epoch.
func (p *Picture) epochs() map[int64][]string {
	all := make(map[int64][]string)
	for _, x := range p.serving() {
		if x.epoch() != 0 && x.Role != Standalone && x.Conf[clickHouseIDKey] == "" && !p.isOfOtherEnsemble(&x) {
			all[x.epoch()] = append(all[x.epoch()], x.Address)
		}
	}
	return all
}
