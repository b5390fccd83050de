package consensus_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// join starts a node that waits to be added to the cluster, and returns its index.
func (g *group) join() int {
	g.t.Helper()
	l := testport.Listen(g.t)
	i := len(g.nodes)
	g.t.Cleanup(func() { // stop the nodes before another test can reuse the listener's port
		for i := range g.nodes {
			g.stop(i)
		}
	})

	g.nodes, g.machines = append(g.nodes, nil), append(g.machines, nil)
	g.dirs = append(g.dirs, filepath.Join(g.t.TempDir(), "data"))
	g.addrs = append(g.addrs, l.Addr().String())
	g.joins = append(g.joins, true)

	require.NoError(g.t, g.start(i, l, "secret"))
	return i
}

// peersByID returns the peers with the given IDs. A negative ID denotes an observer.
func (g *group) peersByID(ids ...int) []consensus.Peer {
	var ps []consensus.Peer
	for _, id := range ids {
		p := consensus.Peer{ID: uint64(max(id, -id)), Observer: id < 0}
		p.Addr = g.addrs[p.ID-1]
		ps = append(ps, p)
	}
	return ps
}

// changeMembers sets the cluster's membership to the given node IDs, and waits until every running member has applied
// the change.
func (g *group) changeMembers(ids ...int) {
	g.t.Helper()
	want := g.peersByID(ids...)
	g.setTarget(want)

	g.wait(fmt.Sprintf("the members are %v", ids), func() bool {
		for _, p := range want {
			if n := g.nodes[p.ID-1]; n != nil && !slices.Equal(n.Members(), want) {
				return false
			}
		}
		return true
	})
	g.setTarget(nil)
}

// setTarget tells every node's state machine which members the cluster should have. A real server reads that list from
// the Raft log.
func (g *group) setTarget(want []consensus.Peer) {
	for _, l := range g.machines {
		l.mu.Lock()
		l.target = want
		l.mu.Unlock()
	}
}

// leaderOfIDs waits until the nodes with the given IDs agree on a leader, and returns the leader's index.
func (g *group) leaderOfIDs(ids ...int) int {
	g.t.Helper()
	var indexes []int
	for _, id := range ids {
		indexes = append(indexes, id-1)
	}
	return g.leaderOf(indexes...)
}

func TestJoiningNodeReceivesSnapshotAndBecomesVoter(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	g := newGroup(t, 3, func(c *consensus.Config) { c.KeepBytes = 1 << 10 })
	lead := g.leader()
	for k := range 300 {
		g.put(lead, fmt.Sprint(k))
	}

	four := g.join()
	st := g.nodes[four].Status()
	assert.Zero(t, st.Leader, "status of a node that has not been added yet: Leader")
	assert.Equal(t, "none", st.Role, "status of a node that has not been added yet: Role")

	g.changeMembers(1, 2, 3, 4)
	g.leaderOfIDs(1, 2, 3, 4)
	g.waitForEntries(300)
	assert.NotZero(t, g.machines[four].restored, "snapshots restored by the new node")
	g.put(four, "from the new one")

	five := g.join()
	g.changeMembers(1, 2, 3, 4, 5)
	g.leaderOfIDs(1, 2, 3, 4, 5)
	assert.Equal(t, 5, g.nodes[lead].Status().Voters, "number of voters")
	g.waitForEntries(301)

	// Stop two of the three original nodes, so that the quorum depends on the new ones.
	g.stop(0)
	g.stop(1)
	g.put(g.leaderOfIDs(3, 4, 5), "without two")
	g.restart(0)
	g.restart(1)
	g.waitForEntries(302)

	for i := range g.nodes {
		g.stop(i)
	}
	for i := range g.nodes { // the configuration lists three peers, so the nodes must load the rest from disk
		g.peers = g.peers[:min(3, len(g.peers))]
		g.restart(i)
	}
	g.leaderOfIDs(1, 2, 3, 4, 5)
	g.put(five, "again")
	g.waitForEntries(303)
}

// TestRemovedLeaderBecomesFollowerAndCanRejoin checks that a removed leader transfers its leadership, keeps running
// without a vote, and can rejoin with its data.
func TestRemovedLeaderBecomesFollowerAndCanRejoin(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	g.put(lead, "before")

	rest := slices.DeleteFunc([]int{1, 2, 3}, func(id int) bool { return id == lead+1 })
	g.changeMembers(rest...)
	next := g.leaderOfIDs(rest...)
	g.wait("the removed leader is a follower", func() bool {
		return len(g.nodes[lead].Members()) == 2 && g.nodes[lead].Status().Role == "follower"
	})
	g.put(lead, "by the removed one")

	term := g.nodes[next].Status().Term
	g.stop(lead)
	g.put(next, "without it")
	g.wait("the leader forgets the removed node", func() bool { return g.nodes[next].RemovedFollowers() == 0 })

	g.restart(lead)
	g.put(next, "while it is back, and no member")
	assert.Equal(t, term, g.nodes[next].Status().Term, "term after the removed node restarted")
	g.wait("the removed node knows that it is not a member", func() bool { return g.nodes[lead].Status().Role == "none" })

	g.changeMembers(1, 2, 3)
	g.leaderOfIDs(1, 2, 3)
	g.put(lead, "with it again")
	g.waitForEntries(5)
}

func TestRemovedNodeStaysOutOfClusterAfterRestart(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	gone := (lead + 1) % 3

	g.changeMembers(slices.DeleteFunc([]int{1, 2, 3}, func(id int) bool { return id == gone+1 })...)
	g.put(gone, "by the removed one")

	g.stop(gone)
	g.restart(gone)
	g.wait("the removed node knows that it is not a member", func() bool { return g.nodes[gone].Status().Role == "none" })
	g.put(lead, "without it")
	st := g.nodes[gone].Status()
	assert.Equal(t, "none", st.Role, "status of the removed node: Role")
	assert.Zero(t, st.Leader, "status of the removed node: Leader")

	g.changeMembers(1, 2, 3)
	g.put(gone, "with it again")
	g.waitForEntries(3)
}

func TestRemovedNodeRejoinsWithoutRestart(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	other := (lead + 1) % 3

	g.changeMembers(slices.DeleteFunc([]int{1, 2, 3}, func(id int) bool { return id == other+1 })...)
	g.put(other, "by the removed one")

	g.changeMembers(1, 2, 3)
	g.put(other, "with it again")

	g.stop((lead + 2) % 3)
	g.put(other, "by its vote")
	g.waitForEntries(3)
}

func TestOneMembershipChangeCanReplaceAllMembers(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	g.put(g.leader(), "before")

	g.join()
	g.join()
	g.join()
	g.changeMembers(4, 5, 6)
	lead := g.leaderOfIDs(4, 5, 6)
	g.put(lead, "after")

	for i := range 3 {
		g.wait(fmt.Sprintf("server %d has the new membership", i+1), func() bool { return g.nodes[i].Members()[0].ID == 4 })
		g.put(i, fmt.Sprint("by removed server ", i+1))
		g.stop(i)
	}

	g.put(lead, "alone")
	g.waitForEntries(6)
}

// TestObserverReplicatesButDoesNotVote checks that an observer receives and proposes entries but does not count toward
// a quorum, and that nodes can switch between observer and voter.
func TestObserverReplicatesButDoesNotVote(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	g.leader()

	four := g.join()
	g.changeMembers(1, 2, 3, -4)
	g.leaderOfIDs(1, 2, 3, 4)
	g.put(four, "from the observer")
	st := g.nodes[four].Status()
	assert.Equal(t, "observer", st.Role, "status of the observer: Role")
	assert.Equal(t, 3, st.Voters, "status of the observer: Voters")

	g.stop(0)
	g.leaderOfIDs(2, 3, 4)
	g.put(four, "two of three")

	g.stop(1)
	g.wait("the quorum is lost", func() bool { return g.nodes[four].Status().Leader == 0 })
	g.restart(0)
	g.restart(1)
	g.leaderOfIDs(1, 2, 3, 4)

	g.changeMembers(1, 2, 3, 4)
	g.wait("the observer becomes a voter", func() bool { return g.nodes[four].Status().Role == "follower" })

	g.changeMembers(-1, 2, 3, 4)
	g.leaderOfIDs(1, 2, 3, 4)
	g.wait("the voter becomes an observer", func() bool { return g.nodes[0].Status().Role == "observer" })
	g.put(0, "from the new observer")
	g.waitForEntries(3)
}

// If a membership change adds voters that are unreachable, the leader must notify its state machine. The state machine
// can then abandon the change.
func TestLeaderReportsUnreachableNewVoters(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()

	g.addrs = append(g.addrs, unusedAddr(t), unusedAddr(t))
	g.setTarget(g.peersByID(1, 4, 5))
	g.wait("the new voters are reported as unreachable", func() bool {
		for i := range g.machines {
			g.machines[i].mu.Lock()
			reports := g.machines[i].unreachable
			g.machines[i].mu.Unlock()
			if reports > 0 {
				return true
			}
		}
		return false
	})

	g.put(lead, "meanwhile")
	g.changeMembers(1, 2, 3)
	g.put(lead, "after")
	g.waitForEntries(2)
}

// A membership change needs only a quorum of the new voters.
func TestMembershipChangeToleratesOneUnreachableVoter(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()

	g.addrs = append(g.addrs, unusedAddr(t))
	want := g.peersByID(1, 2, 3, 4)
	g.setTarget(want)
	g.wait("the leader has the new membership", func() bool { return slices.Equal(g.nodes[lead].Members(), want) })

	g.put(lead, "three of four")
	g.waitForEntries(1)
}

// TestMemberStopsWithErrorIfRestartedWithoutItsData checks that a member stops with an error if it restarts with an
// empty data directory. It can then be removed and added again.
func TestMemberStopsWithErrorIfRestartedWithoutItsData(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	gone := (lead + 1) % 3
	g.put(gone, "before")

	g.stop(gone)
	require.NoError(t, os.RemoveAll(g.dirs[gone]))
	g.restart(gone)
	g.wait("the node stops", func() bool { return g.nodes[gone].Err() != nil })
	err := g.nodes[gone].Err()
	assert.ErrorContains(t, err, fmt.Sprintf("server %d has lost its data", gone+1), "error that stopped the node")

	g.put(lead, "meanwhile")
	g.stop(gone)
	rest := slices.DeleteFunc([]int{1, 2, 3}, func(id int) bool { return id == gone+1 })
	g.changeMembers(rest...)
	require.NoError(t, os.RemoveAll(g.dirs[gone]))

	g.joins[gone] = true
	g.restart(gone)
	g.changeMembers(1, 2, 3)
	g.leaderOfIDs(1, 2, 3)
	g.put(gone, "again")
	g.waitForEntries(3)
}

func TestNodesReconnectAfterAllAddressesChange(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	g.put(g.leader(), "before")

	for i := range g.nodes {
		g.stop(i)
	}

	var ls []net.Listener
	for i := range g.nodes {
		l := testport.Listen(t)
		ls = append(ls, l)
		g.addrs[i] = l.Addr().String()
		g.peers[i].Addr = g.addrs[i]
	}
	for i, l := range ls {
		require.NoError(t, g.start(i, l, "secret"))
	}

	g.put(g.leader(), "after")
	g.waitForEntries(2)
}
