package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/quorum"
	"github.com/zooctl/zooctl/internal/zk/serverline"
)

// configPath is the znode in which the servers keep the members of the ensemble.
const configPath = "/zookeeper/config"

// Members is an ensemble's member list, as reported by one server.
type Members struct {
	Version int64    // zxid of the last membership change
	Servers []Member // sorted by ID

	groups quorum.Quorum // groups and weights only; the quorum method adds the voters
}

// Member is one server of an ensemble.
type Member struct {
	ID       int64
	Peer     string // host:quorum port:election port
	Observer bool   // true for a non-voting member
	Client   string // configured client address, or ""
}

// ParseMembers parses the content of /zookeeper/config. It returns nil if the text lists no servers, as on a
// standalone server.
func ParseMembers(text string) *Members {
	lines, hex := serverline.SplitConfig(text)
	if len(lines) == 0 {
		return nil
	}

	version, _ := strconv.ParseUint(hex, 16, 64) // 0 if there is no version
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

// String formats the members on one line, without their client addresses.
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

// serverIDOfSession returns the ID of the server that created a session. A session ID contains only the low byte of the
// server ID, so the rest comes from the member list if that is unambiguous.
func (m *Members) serverIDOfSession(session int64) int64 {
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

// equivalent reports whether two member lists are equivalent. It ignores client addresses, since a server often
// knows only its own.
func (m *Members) equivalent(other *Members, hosts quorum.Hosts) bool {
	return m.sameQuorum(other) && slices.EqualFunc(m.Servers, other.Servers, func(a, b Member) bool {
		return a.ID == b.ID && hosts.ComparePeers(a.Peer, b.Peer) != quorum.Different
	})
}

// sharesMember reports whether two member lists have a member in common, and so may describe the same
// ensemble.
func (m *Members) sharesMember(other *Members, hosts quorum.Hosts) bool {
	matches := make(map[quorum.Match]bool)
	for _, a := range m.Servers {
		if b, ok := other.find(a.ID); ok {
			matches[hosts.ComparePeers(a.Peer, b.Peer)] = true
		}
	}
	return matches[quorum.Equal] || (matches[quorum.Possible] && !matches[quorum.Different])
}

// exclusiveHost returns a member's host, or "" if it is a wildcard or shared with another member.
func (m *Members) exclusiveHost(member Member, hosts quorum.Hosts) string {
	host, _ := quorum.SplitHostPorts(member.Peer)
	shared := slices.ContainsFunc(m.Servers, func(s Member) bool {
		other, _ := quorum.SplitHostPorts(s.Peer)
		return s.ID != member.ID && hosts.Same(host, other)
	})
	if shared || quorum.IsWildcard(host) {
		return ""
	}
	return host
}

// clientAddress returns a member's configured client address, or "".
func (m *Members) clientAddress(id int64, r *addressing) string {
	member, _ := m.find(id)
	return quorum.ClientAddress(member.Peer, member.Client, r.secure)
}

// memberHasAddress reports whether address belongs to the member id according to this list.
func (m *Members) memberHasAddress(id int64, address string, r *addressing) bool {
	member, ok := m.find(id)
	if !ok {
		return false
	}
	if client := quorum.ClientAddress(member.Peer, member.Client, r.secure); client != "" {
		return r.hosts.SameAddress(client, address)
	}
	host, _ := quorum.SplitHostPorts(address)
	own := m.exclusiveHost(member, r.hosts)
	return own != "" && r.hosts.Same(own, host)
}

// isObserver reports whether the list has a member with this ID and without a vote. m may be nil.
func (m *Members) isObserver(id int64) bool {
	return m != nil && slices.ContainsFunc(m.Servers, func(x Member) bool { return x.ID == id && x.Observer })
}
