package barrier

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// If every halting member read every other member's znode, a round would need a quadratic number of reads.
// Only a few members, the supervisors, therefore read them all. They report crashes and declare success. The
// other members only check that the supervisors do not crash.
//
// The supervisors are the first members, by name, that have supervisorPrefix. The random name of another
// library's member may have the prefix by chance, which is harmless because a member relies on at least minSupervisors.
const (
	supervisorPrefix = "5afe" // replaces the first random digits of a halting member's UUID
	maxSupervisors   = 5
	minSupervisors   = 3
)

// haltingPeers lists the halting members that one member checks.
type haltingPeers struct {
	names       map[string]string // maps znode name to display name
	supervising bool              // names has all halting members of the round, rather than the supervisors
	unfinished  []string          // if supervising, the paths of the members that are not known to have succeeded
	admitted    int               // the number of halting members at the opening; 0 if it was not recorded
	incomplete  bool              // a halting member disappeared before this supervisor could read it
}

func isHaltingName(name string) bool { return strings.HasPrefix(name, supervisorPrefix) }

// haltingCountPrefix starts the first line of a ready znode that has no verdict yet. The count lets a supervisor
// notice a member that crashed right after the opening.
// The line is no verdict, because the znode is at version 0.
const haltingCountPrefix = "halting members: "

// formatHaltingCount returns the first line of a new ready znode, which is empty if no member halts.
func formatHaltingCount(round []recipelayout.Arrival) string {
	halting := slices.DeleteFunc(slices.Clone(round), func(a recipelayout.Arrival) bool { return !isHaltingName(a.Name) })
	if len(halting) == 0 {
		return ""
	}
	return haltingCountPrefix + strconv.Itoa(len(halting))
}

func parseHaltingCount(line string) int {
	count, _ := strconv.Atoi(strings.TrimPrefix(line, haltingCountPrefix)) // 0 if the line has no count
	return count
}

// findPeers decides whether this member is a supervisor, and sets m.peers.
func (m *Member) findPeers(ctx context.Context) error {
	names, _, err := m.conn.Children(ctx, m.path)
	if err != nil {
		return err
	}

	first := slices.DeleteFunc(memberNames(names), func(name string) bool { return !isHaltingName(name) })
	if slices.Index(first, ops.Base(m.node)) >= maxSupervisors {
		// Some of these may be waiting for the next round. If too few remain, this member supervises as well.
		if m.peers.names, _, err = m.haltingMembers(ctx, first[:maxSupervisors]); err != nil || len(m.peers.names) >= minSupervisors {
			return err
		}
	}

	var count int
	if m.peers.names, count, err = m.haltingMembers(ctx, names); err != nil {
		return err
	}
	m.peers.supervising, m.peers.incomplete = true, count < m.peers.admitted

	// Include this member's znode even if it has been deleted, so that its absence is not taken for success.
	m.peers.unfinished = []string{m.node}
	for name := range m.peers.names {
		if node := ops.Join(m.path, name); node != m.node {
			m.peers.unfinished = append(m.peers.unfinished, node)
		}
	}
	return nil
}

// watchProgress returns a watch on a member that has not succeeded yet, or writes the verdict if all have. It
// returns no watch if a member has disappeared, which the caller's child watch reports.
//
// When a randomly chosen member succeeds, half of the others have succeeded on average. Checking them only
// then takes about two reads per member over the whole round.
func (m *Member) watchProgress(ctx context.Context) (<-chan ops.Event, error) {
	for p := m.peers; len(p.unfinished) > 0; {
		_, stat, change, err := m.conn.GetW(ctx, p.unfinished[0])
		if errors.Is(err, ops.ErrNoNode) {
			return nil, nil
		}
		if err != nil || stat.Version == 0 {
			return change, err
		}

		others := p.unfinished[1:]
		found, err := m.conn.ReadAll(ctx, others, ops.Want{Stat: true})
		if err != nil {
			return nil, err
		}

		p.unfinished = nil
		for _, i := range rand.Perm(len(others)) {
			if found[i].Stat.Version == 0 {
				p.unfinished = append(p.unfinished, others[i])
			}
		}
	}

	return nil, m.writeVerdict(ctx, verdictSucceeded)
}
