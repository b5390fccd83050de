package consensus_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server/consensus"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// join starts one more node, which waits to be added.
func (g *group) join() int {
	g.t.Helper()
	l := wiretest.Listen(g.t)
	i := len(g.nodes)
	g.nodes, g.lists = append(g.nodes, nil), append(g.lists, nil)
	g.dirs = append(g.dirs, filepath.Join(g.t.TempDir(), "data"))
	g.addrs = append(g.addrs, l.Addr().String())
	g.joins = append(g.joins, true)
	if err := g.start(i, l, "secret"); err != nil {
		g.t.Fatal(err)
	}
	return i
}

// all returns the members with those ids, the negative ones as observers.
func (g *group) all(ids ...int) []consensus.Peer {
	var ps []consensus.Peer
	for _, id := range ids {
		p := consensus.Peer{ID: uint64(max(id, -id)), Observer: id < 0}
		p.Addr = g.addrs[p.ID-1]
		ps = append(ps, p)
	}
	return ps
}

// change sets the target and waits until all its members have that membership.
func (g *group) change(ids ...int) {
	g.t.Helper()
	want := g.all(ids...)
	g.aim(want)
	g.wait(fmt.Sprintf("members %v", ids), func() bool {
		for _, p := range want {
			if n := g.nodes[p.ID-1]; n != nil && !slices.Equal(n.Members(), want) {
				return false
			}
		}
		return true
	})
	g.aim(nil)
}

// aim sets the target of every machine. A real one reads it from the log.
func (g *group) aim(want []consensus.Peer) {
	for _, l := range g.lists {
		l.mu.Lock()
		l.target = want
		l.mu.Unlock()
	}
}

// leads waits until those nodes follow one of them, and returns its index.
func (g *group) leads(ids ...int) int {
	g.t.Helper()
	var places []int
	for _, id := range ids {
		places = append(places, id-1)
	}
	return g.leaderOf(places...)
}

// TestJoiningServerTakesOverASnapshotAndVotes: a new node receives a snapshot and then has a vote.
func TestJoiningServerTakesOverASnapshotAndVotes(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	g := newGroup(t, 3, func(c *consensus.Config) { c.KeepBytes = 1 << 10 })
	lead := g.leader()
	for k := range 300 {
		g.put(lead, fmt.Sprint(k))
	}
	four := g.join()
	if st := g.nodes[four].Status(); st.Leader != 0 || st.Role != "none" {
		t.Errorf("a server that waits: %+v", st)
	}
	g.change(1, 2, 3, 4)
	g.leads(1, 2, 3, 4)
	g.same(300)
	if g.lists[four].restored == 0 {
		t.Error("no snapshot was sent")
	}
	g.put(four, "from the new one")
	five := g.join()
	g.change(1, 2, 3, 4, 5)
	g.leads(1, 2, 3, 4, 5)
	if v := g.nodes[lead].Status().Voters; v != 5 {
		t.Errorf("%d voters", v)
	}
	g.same(301)
	// Three of five nodes are a quorum; two of the first three are not enough any more.
	g.stop(0)
	g.stop(1)
	g.put(g.leads(3, 4, 5), "without two")
	g.restart(0)
	g.restart(1)
	g.same(302)
	for i := range g.nodes {
		g.stop(i)
	}
	for i := range g.nodes { // all know the members by their data alone
		g.peers = g.peers[:min(3, len(g.peers))]
		g.restart(i)
	}
	g.leads(1, 2, 3, 4, 5)
	g.put(five, "again")
	g.same(303)
}

// TestRemoveLeader: a leader that is removed first transfers leadership, and keeps running without a vote. It can
// join again with its data.
func TestRemoveLeader(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	g.put(lead, "before")
	rest := slices.DeleteFunc([]int{1, 2, 3}, func(id int) bool { return id == lead+1 })
	g.change(rest...)
	next := g.leads(rest...)
	g.wait("the removed server to know", func() bool {
		return len(g.nodes[lead].Members()) == 2 && g.nodes[lead].Status().Role == "follower"
	})
	g.put(lead, "by the removed one")
	term := g.nodes[next].Status().Term
	g.stop(lead)
	g.put(next, "without it")
	g.wait("the removed server to be forgotten", func() bool { return g.nodes[next].Left() == 0 })
	g.restart(lead)
	g.put(next, "while it is back, and no member")
	if st := g.nodes[next].Status(); st.Term != term {
		t.Errorf("the removed server raised the term from %d to %d", term, st.Term)
	}
	g.wait("the removed server to know", func() bool { return g.nodes[lead].Status().Role == "none" })
	g.change(1, 2, 3)
	g.leads(1, 2, 3)
	g.put(lead, "with it again")
	g.same(5)
}

// TestRestartRemoved: a removed node that restarts at once waits to be added, like any other.
func TestRestartRemoved(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	gone := (lead + 1) % 3
	g.change(slices.DeleteFunc([]int{1, 2, 3}, func(id int) bool { return id == gone+1 })...)
	g.put(gone, "by the removed one")
	g.stop(gone)
	g.restart(gone)
	g.wait("the removed server to wait", func() bool { return g.nodes[gone].Status().Role == "none" })
	g.put(lead, "without it")
	if st := g.nodes[gone].Status(); st.Role != "none" || st.Leader != 0 {
		t.Errorf("the removed server: %+v", st)
	}
	g.change(1, 2, 3)
	g.put(gone, "with it again")
	g.same(3)
}

// TestRejoinWithoutStop: a node that is removed and added again has a vote and all entries.
func TestRejoinWithoutStop(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	other := (lead + 1) % 3
	g.change(slices.DeleteFunc([]int{1, 2, 3}, func(id int) bool { return id == other+1 })...)
	g.put(other, "by the removed one")
	g.change(1, 2, 3)
	g.put(other, "with it again")
	g.stop((lead + 2) % 3)
	g.put(other, "by its vote")
	g.same(3)
}

// TestAllMembersAreReplacedAtOnce: a single change can replace all members.
func TestAllMembersAreReplacedAtOnce(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	g.put(g.leader(), "before")
	g.join()
	g.join()
	g.join()
	g.change(4, 5, 6)
	lead := g.leads(4, 5, 6)
	g.put(lead, "after")
	for i := range 3 {
		g.wait(fmt.Sprintf("server %d to know", i+1), func() bool { return g.nodes[i].Members()[0].ID == 4 })
		g.put(i, fmt.Sprint("by removed server ", i+1))
		g.stop(i)
	}
	g.put(lead, "alone")
	g.same(6)
}

// TestObserverHasTheLogAndNoVote: an observer gets all entries and can propose, but does not count for a quorum.
// It can be given a vote and lose it again.
func TestObserverHasTheLogAndNoVote(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	g.leader()
	four := g.join()
	g.change(1, 2, 3, -4)
	g.leads(1, 2, 3, 4)
	g.put(four, "from the observer")
	if st := g.nodes[four].Status(); st.Role != "observer" || st.Voters != 3 {
		t.Errorf("%+v", st)
	}
	g.stop(0)
	g.leads(2, 3, 4)
	g.put(four, "two of three")
	g.stop(1)
	g.wait("the quorum to be lost", func() bool { return g.nodes[four].Status().Leader == 0 })
	g.restart(0)
	g.restart(1)
	g.leads(1, 2, 3, 4)
	g.change(1, 2, 3, 4)
	g.wait("the observer to have a vote", func() bool { return g.nodes[four].Status().Role == "follower" })
	g.change(-1, 2, 3, 4)
	g.leads(1, 2, 3, 4)
	g.wait("a voter to be an observer", func() bool { return g.nodes[0].Status().Role == "observer" })
	g.put(0, "from the new observer")
	g.same(3)
}

// TestUnreachableTarget: if the wanted voters are not reachable, the leader tells the machine, which can give up.
func TestUnreachableTarget(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	g.addrs = append(g.addrs, "127.0.0.1:1", "127.0.0.1:1")
	g.aim(g.all(1, 4, 5))
	g.wait("word that they are not there", func() bool {
		for i := range g.lists {
			g.lists[i].mu.Lock()
			told := g.lists[i].unreachable
			g.lists[i].mu.Unlock()
			if told > 0 {
				return true
			}
		}
		return false
	})
	g.put(lead, "meanwhile")
	g.change(1, 2, 3)
	g.put(lead, "after")
	g.same(2)
}

// TestOneAbsentJoiner: a change completes with a quorum of the new voters.
func TestOneAbsentJoiner(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	g.addrs = append(g.addrs, "127.0.0.1:1")
	want := g.all(1, 2, 3, 4)
	g.aim(want)
	g.wait("the members", func() bool { return slices.Equal(g.nodes[lead].Members(), want) })
	g.put(lead, "three of four")
	g.same(1)
}

// TestMemberWithoutItsDataStops: a member that returns without its data stops with an error. It can be removed and
// added again.
func TestMemberWithoutItsDataStops(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	gone := (lead + 1) % 3
	g.put(gone, "before")
	g.stop(gone)
	if err := os.RemoveAll(g.dirs[gone]); err != nil {
		t.Fatal(err)
	}
	g.restart(gone)
	g.wait("the server to stop", func() bool { return g.nodes[gone].Err() != nil })
	if err := g.nodes[gone].Err(); !strings.Contains(err.Error(), fmt.Sprintf("server %d has lost its data", gone+1)) {
		t.Errorf("it stopped for: %v", err)
	}
	g.put(lead, "meanwhile")
	g.stop(gone)
	rest := slices.DeleteFunc([]int{1, 2, 3}, func(id int) bool { return id == gone+1 })
	g.change(rest...)
	if err := os.RemoveAll(g.dirs[gone]); err != nil {
		t.Fatal(err)
	}
	g.joins[gone] = true
	g.restart(gone)
	g.change(1, 2, 3)
	g.leads(1, 2, 3)
	g.put(gone, "again")
	g.same(3)
}

// TestEnsembleIsFoundAtNewAddresses: after a move of all nodes they find each other by their configuration.
func TestEnsembleIsFoundAtNewAddresses(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	g.put(g.leader(), "before")
	for i := range g.nodes {
		g.stop(i)
	}
	var ls []net.Listener
	for i := range g.nodes {
		l := wiretest.Listen(t)
		ls = append(ls, l)
		g.addrs[i] = l.Addr().String()
		g.peers[i].Addr = g.addrs[i]
	}
	for i, l := range ls {
		if err := g.start(i, l, "secret"); err != nil {
			t.Fatal(err)
		}
	}
	g.put(g.leader(), "after")
	g.same(2)
}
