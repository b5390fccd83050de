package consensus_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server/consensus"
)

// isolate cuts off node i by its own faults alone.
func (g *group) isolate(i int) {
	var cut []consensus.Link
	for k := range g.nodes {
		if k != i {
			cut = append(cut, consensus.Link{Peer: uint64(k + 1), Mute: true, Deaf: true})
		}
	}
	g.nodes[i].SetLinks(cut)
}

// leaderOf waits until those nodes follow one of them, and returns its index.
func (g *group) leaderOf(nodes ...int) int {
	g.t.Helper()
	lead := -1
	g.wait(fmt.Sprintf("a leader of %v", nodes), func() bool {
		lead = int(g.nodes[nodes[0]].Status().Leader) - 1
		for _, i := range nodes {
			if int(g.nodes[i].Status().Leader)-1 != lead {
				return false
			}
		}
		return slices.Contains(nodes, lead)
	})
	return lead
}

// TestPartitionedLeader: a leader without a quorum steps down, and the other nodes elect another one. Entries that
// were applied before stay; what the old leader accepted meanwhile is lost.
func TestPartitionedLeader(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	n := 0
	for range 3 {
		lead := g.leader()
		a, b := (lead+1)%3, (lead+2)%3
		for range 10 {
			g.put(lead, fmt.Sprint("item ", n))
			n++
		}
		g.isolate(lead)
		lost := fmt.Sprint("lost ", n)
		if err := g.nodes[lead].Propose([]byte(lost)); err != nil {
			t.Fatal(err) // it cannot know yet
		}
		g.wait("the leader to give up", func() bool { return g.nodes[lead].Status().Leader == 0 })
		next := g.leaderOf(a, b)
		g.put(next, fmt.Sprint("item ", n))
		n++
		if st := g.nodes[lead].Status(); st.Leader != 0 || st.Role == "leader" {
			t.Errorf("the isolated node is a %s and follows %d", st.Role, st.Leader)
		}
		g.nodes[lead].SetLinks(nil)
		g.leader()
		g.same(n)
		if slices.Contains(g.lists[a].have(), lost) {
			t.Error("a proposal of the isolated leader came through")
		}
	}
}

// TestPartitionedFollower: a follower that is cut off has no leader and does not disturb the others. It catches up
// when it is back.
func TestPartitionedFollower(t *testing.T) {
	t.Parallel()
	// The test moves the clock by one tick for each write, so a busy machine causes no election. The clock also
	// creeps by itself: only a heartbeat makes the leader repeat what was lost before a link was up.
	var ticks atomic.Int64
	began := time.Now()
	g := newGroup(t, 3, func(c *consensus.Config) {
		tick := c.Tick
		c.SetClock(func() time.Time { return began.Add(time.Duration(ticks.Load())*tick + time.Since(began)/10) })
	})
	lead := g.leader()
	alone, other := (lead+1)%3, (lead+2)%3
	g.put(alone, "before")
	term := g.nodes[lead].Status().Term
	writeUntil := func(what string, ok func() bool) {
		g.wait(what, func() bool {
			g.put(other, fmt.Sprint(ticks.Add(1)))
			return ok()
		})
	}
	g.isolate(alone)
	writeUntil("the follower to miss its leader", func() bool { return g.nodes[alone].Status().Leader == 0 })
	writeUntil("the follower to ask for votes", func() bool { return g.nodes[alone].Status().Role == "candidate" })
	writeUntil("the leader to miss the follower", func() bool { return g.nodes[lead].Status().Followers == 1 })
	missed := len(g.lists[other].have())
	g.nodes[alone].SetLinks(nil)
	writeUntil("the follower to catch up", func() bool { return len(g.lists[alone].have()) > missed })
	if st := g.nodes[lead].Status(); st.Term != term || st.Role != "leader" {
		t.Errorf("the leader of term %d is a %s in term %d", term, st.Role, st.Term)
	}
	g.put(alone, "after")
	g.same(len(g.lists[alone].have()))
}

// TestOneWayPartition: a leader that can only send, or only receive, is replaced.
func TestOneWayPartition(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]consensus.Link{"mute": {Mute: true}, "deaf": {Deaf: true}} {
		t.Run(name, func(t *testing.T) {
			g := newGroup(t, 3, nil)
			lead := g.leader()
			a, b := (lead+1)%3, (lead+2)%3
			g.put(lead, "before")
			var cut []consensus.Link
			for _, i := range []int{a, b} {
				f := fault
				f.Peer = uint64(i + 1)
				cut = append(cut, f)
			}
			g.nodes[lead].SetLinks(cut)
			g.put(g.leaderOf(a, b), "meanwhile")
			g.nodes[lead].SetLinks(nil)
			g.same(2)
		})
	}
}

// TestLostProposalIsTold: if a link drops a proposal and soon works again, the proposer learns of the loss,
// although neither leader nor term has changed.
func TestLostProposalIsTold(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	// Ticks are so long that no election starts.
	for name, where := range map[string]int{"at the sender": 0, "at the receiver": 1} {
		t.Run(name, func(t *testing.T) {
			g := newGroup(t, 3, func(c *consensus.Config) { c.Tick = 200 * time.Millisecond })
			lead := g.leader()
			from := (lead + 1) % 3
			g.put(from, "before")
			if where == 0 {
				g.nodes[from].SetLinks([]consensus.Link{{Peer: uint64(lead + 1), Mute: true}})
			} else {
				g.nodes[lead].SetLinks([]consensus.Link{{Peer: uint64(from + 1), Deaf: true}})
			}
			changes := g.lists[from].changed()
			if err := g.nodes[from].Propose([]byte("lost")); err != nil {
				t.Fatal(err)
			}
			heal := g.nodes[from]
			if where == 1 {
				heal = g.nodes[lead]
				g.swallowed(lead, from)
			}
			heal.SetLinks(nil)
			g.wait("word of it", func() bool { return g.lists[from].changed() > changes })
			g.leader()
			g.put(from, "after")
			g.same(2)
		})
	}
}

// swallowed waits until node at has dropped a frame of node from. Frames that were sent before on that connection
// have been read by then.
func (g *group) swallowed(at, from int) {
	g.t.Helper()
	g.wait("a frame to be lost", func() bool { return g.nodes[at].Lost(uint64(from + 1)) })
}

// TestDialBlocked: a node that starts behind a partition is not connected, until the partition ends.
func TestDialBlocked(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	back := (lead + 1) % 3
	g.put(back, "before")
	g.stop(back)
	g.nodes[lead].SetLinks([]consensus.Link{{Peer: uint64(back + 1), Mute: true, Deaf: true}})
	g.nodes[(lead+2)%3].SetLinks([]consensus.Link{{Peer: uint64(back + 1), Mute: true, Deaf: true}})
	g.put(lead, "meanwhile")
	g.restart(back)
	g.wait("a connection that is held", func() bool { return g.nodes[lead].Lost(uint64(back + 1)) })
	if st := g.nodes[back].Status(); st.Leader != 0 || len(g.lists[back].have()) > 1 {
		t.Errorf("it follows %d and has %q", st.Leader, g.lists[back].have())
	}
	g.nodes[lead].SetLinks(nil)
	g.nodes[(lead+2)%3].SetLinks(nil)
	g.leader()
	g.same(2)
}

// TestDelayedFramesKeepTheirOrder: a link with a delay delivers frames late and in order.
func TestDelayedFramesKeepTheirOrder(t *testing.T) {
	t.Parallel()
	const late = 30 * time.Millisecond
	g := newGroup(t, 3, func(c *consensus.Config) { c.Tick = 40 * time.Millisecond })
	lead := g.leader()
	from := (lead + 1) % 3
	g.put(from, "0")
	g.nodes[from].SetLinks([]consensus.Link{{Peer: uint64(lead + 1), Delay: late}})
	start := time.Now()
	g.put(from, "1")
	if d := time.Since(start); d < late {
		t.Errorf("a proposal over a link with a delay of %v came through after %v", late, d)
	}
	const many = 100
	start = time.Now()
	for k := range many {
		if err := g.nodes[from].Propose(fmt.Append(nil, k+2)); err != nil {
			t.Fatal(err)
		}
	}
	g.same(many + 2)
	t.Logf("%d proposals took %v", many, time.Since(start))
	for k, s := range g.lists[from].have() {
		if s != fmt.Sprint(k) {
			t.Fatalf("item %d is %s", k, s)
		}
	}
}
