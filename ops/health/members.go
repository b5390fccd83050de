package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/serverline"
	"github.com/zooctl/zooctl/ops/internal/quorum"
)

// configPath is the znode in which the servers keep the members of the ensemble.
const configPath = "/zookeeper/config"

// Members are the servers of an ensemble, as one of them knows it.
type Members struct {
	Version int64    // the transaction that has changed them last
	Servers []Member // by their numbers

	groups quorum.Quorum // without its voters
}

// Member is one server of an ensemble.
type Member struct {
	ID       int64
	Peer     string // host:quorum port:election port
	Observer bool   // it has no vote
	Client   string // where clients connect, as configured; or ""
}

// ParseMembers reads /zookeeper/config. It returns nil for a standalone server, which has no members.
func ParseMembers(text string) *Members {
	lines, hex := serverline.Split(text)
	if len(lines) == 0 {
		return nil
	}
	version, _ := strconv.ParseUint(hex, 16, 64) // 0 is none
	m := &Members{Version: int64(version), groups: quorum.ParseGroups(text)}
	for _, line := range lines {
		// ClickHouse Keeper writes ROLE;PRIORITY where ZooKeeper has the address for clients.
		if role, _, _ := strings.Cut(line.Client, ";"); role == "participant" || role == "learner" {
			line.Observer, line.Client = role == "learner", ""
		}
		m.Servers = append(m.Servers, Member(line))
	}
	slices.SortFunc(m.Servers, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return m
}

// Voters returns how many servers vote.
func (m *Members) Voters() int { return len(m.quorum().Voters) }

// String writes the members in one line, without their addresses for clients.
func (m *Members) String() string {
	q := m.quorum()
	var parts []string
	for _, s := range m.Servers {
		part := fmt.Sprintf("%d=%s", s.ID, s.Peer)
		switch {
		case s.Observer:
			part += " (observer)"
		case q.Weighted():
			part += fmt.Sprintf(" (weight %d)", q.Weight(s.ID))
		}
		parts = append(parts, part)
	}
	for _, group := range slices.Sorted(maps.Keys(q.Groups)) {
		parts = append(parts, fmt.Sprintf("group %d=%v", group, q.Groups[group]))
	}
	return strings.Join(parts, " ")
}

func (m *Members) quorum() quorum.Quorum {
	q := m.groups
	for _, s := range m.Servers {
		if !s.Observer {
			q.Voters = append(q.Voters, s.ID)
		}
	}
	return q
}

func (m *Members) find(id int64) (Member, bool) {
	i := slices.IndexFunc(m.Servers, func(s Member) bool { return s.ID == id })
	if i < 0 {
		return Member{}, false
	}
	return m.Servers[i], true
}

// fullID returns the id of the server that has opened a session. A session id has only its lowest byte.
func (m *Members) fullID(session int64) int64 {
	low := int64(uint64(session) >> 56)
	if m == nil {
		return low
	}
	fitting := slices.DeleteFunc(slices.Clone(m.Servers), func(s Member) bool { return s.ID&0xff != low })
	if len(fitting) != 1 {
		return low
	}
	return fitting[0].ID
}

// sameQuorum reports whether two lists have the same voters, groups and weights.
func (m *Members) sameQuorum(other *Members) bool {
	a, b := m.quorum(), other.quorum()
	sameWeights := !slices.ContainsFunc(a.Voters, func(id int64) bool { return a.Weight(id) != b.Weight(id) })
	return slices.Equal(a.Voters, b.Voters) && maps.EqualFunc(a.Groups, b.Groups, slices.Equal) && sameWeights
}

// same reports whether two lists mean the same. It ignores the addresses for clients, which a server often
// knows only of itself.
func (m *Members) same(other *Members, hosts quorum.Hosts) bool {
	return m.sameQuorum(other) && slices.EqualFunc(m.Servers, other.Servers, func(a, b Member) bool {
		return a.ID == b.ID && hosts.ComparePeers(a.Peer, b.Peer) != quorum.Different
	})
}

// sharesMember reports whether two lists can be those of one ensemble: they have a member in common.
func (m *Members) sharesMember(other *Members, hosts quorum.Hosts) bool {
	matches := make(map[quorum.Match]bool)
	for _, a := range m.Servers {
		if b, ok := other.find(a.ID); ok {
			matches[hosts.ComparePeers(a.Peer, b.Peer)] = true
		}
	}
	return matches[quorum.Equal] || (matches[quorum.Possible] && !matches[quorum.Different])
}

// ownHost returns the host of a member, or "" if it is unknown or another member has it, too.
func (m *Members) ownHost(member Member, hosts quorum.Hosts) string {
	host, _ := quorum.Split(member.Peer)
	shared := slices.ContainsFunc(m.Servers, func(s Member) bool {
		other, _ := quorum.Split(s.Peer)
		return s.ID != member.ID && hosts.Same(host, other)
	})
	if shared || quorum.IsWildcard(host) {
		return ""
	}
	return host
}

// clientAddress returns the address for clients in the line of a member, or "".
func (m *Members) clientAddress(id int64, r *reach) string {
	member, _ := m.find(id)
	return quorum.ClientAddress(member.Peer, member.Client, r.secure)
}

// isAt reports whether the list says that an address is that of a member.
func (m *Members) isAt(id int64, address string, r *reach) bool {
	member, ok := m.find(id)
	if !ok {
		return false
	}
	if client := quorum.ClientAddress(member.Peer, member.Client, r.secure); client != "" {
		return r.hosts.SameAddress(client, address)
	}
	host, _ := quorum.Split(address)
	own := m.ownHost(member, r.hosts)
	return own != "" && r.hosts.Same(own, host)
}
