package tree

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/serverline"
)

// Member is one server of the ensemble, as /zookeeper/config shows it.
type Member struct {
	ID       uint64
	Addr     string // host:port for the other servers
	Observer bool

	// Election is the leader election host:port. The embedded server does not use it, and only shows its port
	// in /zookeeper/config. If Election is empty, the client port is shown instead, because programs that
	// parse the line expect the quorum and election ports to differ.
	Election string
	// Client is the plaintext client host:port, followed by ";" and the TLS host:port. Either part may be
	// absent.
	Client string
}

// configLine returns the text that follows "server.N=" for this member in /zookeeper/config.
func (m Member) configLine() string {
	role := "participant"
	election := m.Election
	client := m.Client
	if m.Observer {
		role = "observer"
	}
	if election == "" {
		election, _, _ = strings.Cut(strings.TrimPrefix(client, ";"), ";")
	}

	port := "0"
	if _, p, err := net.SplitHostPort(election); err == nil {
		port = p
	}
	if client != "" {
		client = ";" + client
	}
	return fmt.Sprintf("%s:%s:%s%s", m.Addr, port, role, client)
}

// configData is the data of /zookeeper/config.
func configData(ms []Member, version int64) []byte {
	var b strings.Builder
	for _, m := range ms {
		fmt.Fprintf(&b, "server.%d=%s\n", m.ID, m.configLine())
	}
	fmt.Fprintf(&b, "version=%x", uint64(version))
	return []byte(b.String())
}

// Errors in a reconfig request. Apache ZooKeeper reports most as BadArguments (errInvalidMembers), and unexpected
// parser failures as MarshallingError (errParse).
var (
	errInvalidMembers = errors.New("bad arguments")
	errParse          = errors.New("cannot be read")
)

// parseMember parses the value of "server.N=".
func parseMember(id uint64, value string) (Member, error) {
	s, err := serverline.Parse(value)
	switch {
	case errors.Is(err, serverline.ErrPortRange):
		return Member{}, errParse
	case err != nil, len(s.Peers) > 1: // Apache ZooKeeper refuses several addresses by default
		return Member{}, errInvalidMembers
	}

	peer := s.Peers[0]
	m := Member{
		ID:       id,
		Addr:     address(peer.Host, peer.Port),
		Election: address(peer.Host, peer.Election),
		Observer: peer.Observer,
		Client:   clientAddress(s.Client),
	}
	if s.Secure != nil {
		m.Client += ";" + clientAddress(s.Secure)
	}
	return m, nil
}

func clientAddress(a *serverline.Address) string {
	switch {
	case a == nil:
		return ""
	case !a.HasHost:
		return address("0.0.0.0", a.Port)
	}
	return address(a.Host, a.Port)
}

func address(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

// parseID parses the id of a server.
func parseID(s string) (uint64, error) {
	n, err := strconv.ParseInt(s, 10, 64)
	switch {
	case err != nil:
		return 0, errParse
	case n < 1:
		return 0, errInvalidMembers
	}
	return uint64(n), nil
}

// allIDsSupported reports whether no member's ID exceeds maxMemberID.
func allIDsSupported(ms []Member) bool {
	return !slices.ContainsFunc(ms, func(m Member) bool { return m.ID > maxMemberID })
}

// maxMemberID is the largest server ID. The server ID is the top byte of a session ID, and ZooKeeper reserves
// a top byte of 255 in ephemeralOwner to mark TTL znodes.
const maxMemberID = 254

// splitTrimmed splits s at sep, trims white space from each element, and drops empty elements.
func splitTrimmed(s, sep string) []string {
	all := strings.Split(s, sep)
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return slices.DeleteFunc(all, func(s string) bool { return s == "" })
}

// applyIncremental returns the membership after some servers have left and others have joined.
func applyIncremental(now []Member, joining, leaving string) ([]Member, error) {
	next := slices.Clone(now)
	without := func(id uint64) {
		next = slices.DeleteFunc(next, func(m Member) bool { return m.ID == id })
	}

	for _, s := range splitTrimmed(leaving, ",") {
		id, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			return nil, errParse
		}
		without(uint64(id))
	}

	for _, s := range splitTrimmed(joining, ",") {
		parts := splitTrimmed(s, "=")
		if len(parts) != 2 {
			return nil, errInvalidMembers
		}
		id, err := parseID(parts[0][strings.LastIndexByte(parts[0], '.')+1:])
		if err != nil {
			return nil, err
		}
		m, err := parseMember(id, parts[1])
		if err != nil {
			return nil, err
		}
		if m.Client == "" {
			return nil, errInvalidMembers // Apache ZooKeeper requires a client port for a joining server
		}

		without(id)
		next = append(next, m)
	}

	return sortMembersByID(next), nil
}

// parseFullMembership parses the member list of a non-incremental reconfig: server.N lines separated by
// commas or newlines.
//
// The error code for too few voters depends on the case. If the list contains observers or minVoters is 1,
// this function fails and the client gets MarshallingError. Otherwise the caller rejects the list with
// BadArguments.
func parseFullMembership(s string, minVoters int) ([]Member, error) {
	var next []Member
	for _, prop := range splitTrimmed(strings.ReplaceAll(s, ",", "\n"), "\n") {
		key, value, _ := strings.Cut(prop, "=")
		key = strings.TrimSpace(key)
		if key == "version" {
			continue
		}
		if !strings.HasPrefix(key, serverline.Prefix) {
			return nil, errInvalidMembers
		}

		id, err := parseID(strings.TrimPrefix(key, serverline.Prefix))
		if err != nil {
			return nil, err
		}
		m, err := parseMember(id, strings.TrimSpace(value))
		if err != nil {
			return nil, err
		}
		next = slices.DeleteFunc(next, func(o Member) bool { return o.ID == id })
		next = append(next, m)
	}

	if n := countVoters(next); n < minVoters && (len(next) > n || minVoters == 1) {
		return nil, errParse
	}
	return sortMembersByID(next), nil
}

func sortMembersByID(ms []Member) []Member {
	slices.SortFunc(ms, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return ms
}

func countVoters(ms []Member) int {
	n := 0
	for _, m := range ms {
		if !m.Observer {
			n++
		}
	}
	return n
}

// hasDuplicateAddress reports whether two servers have the same address. As in Apache ZooKeeper, loopback and
// wildcard addresses are ignored.
func hasDuplicateAddress(ms []Member) bool {
	seen := make(map[string]uint64)
	for _, m := range ms {
		for _, a := range append([]string{m.Addr, m.Election}, strings.Split(m.Client, ";")...) {
			host, _, err := net.SplitHostPort(a)
			if err != nil || host == "localhost" {
				continue
			}
			if ip := net.ParseIP(host); ip != nil && (ip.IsLoopback() || ip.IsUnspecified()) {
				continue
			}
			if other, ok := seen[a]; ok && other != m.ID {
				return true
			}
			seen[a] = m.ID
		}
	}
	return false
}
