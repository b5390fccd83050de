package health

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/serverline"
)

// configPath is the znode in which the servers keep the members of the ensemble.
const configPath = "/zookeeper/config"

// Members are the servers of an ensemble, as one of them knows it.
type Members struct {
	Version int64    // the transaction that has changed them last
	Servers []Member // by their numbers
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
	m := &Members{Version: int64(version)}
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
func (m *Members) Voters() int {
	n := 0
	for _, s := range m.Servers {
		if !s.Observer {
			n++
		}
	}
	return n
}
