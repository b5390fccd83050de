package consensus_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// isolate drops all traffic to and from node i.
func (g *group) isolate(i int) {
	var cut []consensus.Link
	for k := range g.nodes {
		if k != i {
			cut = append(cut, consensus.Link{Peer: uint64(k + 1), Mute: true, Deaf: true})
		}
	}
	g.nodes[i].SetLinks(cut)
}

// leaderOf waits until the nodes at the given indexes agree on a leader among themselves, and returns its index.
func (g *group) leaderOf(nodes ...int) int {
	g.t.Helper()
	lead := -1
	g.wait(fmt.Sprintf("the nodes at indexes %v have a leader", nodes), func() bool {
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

// TestIsolatedLeaderStepsDownAndItsProposalsAreDiscarded checks that an isolated leader steps down and is replaced.
// Applied entries must survive, and proposals made during the isolation must be discarded.
func TestIsolatedLeaderStepsDownAndItsProposalsAreDiscarded(t *testing.T) {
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
		require.NoError(t, g.nodes[lead].Propose([]byte(lost)), "Propose before the leader has noticed its isolation")
		g.wait("the leader steps down", func() bool { return g.nodes[lead].Status().Leader == 0 })

		next := g.leaderOf(a, b)
		g.put(next, fmt.Sprint("item ", n))
		n++
		st := g.nodes[lead].Status()
		assert.Zero(t, st.Leader, "status of the isolated node: Leader")
		assert.NotEqual(t, "leader", st.Role, "status of the isolated node: Role")

		g.nodes[lead].SetLinks(nil)
		g.leader()
		g.waitForEntries(n)
		assert.NotContains(t, g.machines[a].applied(), lost, "applied entries after the partition")
	}
}

// TestIsolatedFollowerRejoinsWithoutCausingElection checks that an isolated follower does not disrupt the leader, and
// catches up when the partition heals.
func TestIsolatedFollowerRejoinsWithoutCausingElection(t *testing.T) {
	t.Parallel()
	// The test advances a fake clock by one Raft tick per write, so a busy machine cannot cause an election. Between
	// writes, the clock runs at a tenth of real speed. If it stood still, the leader would never resend lost messages.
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
	writeUntil("the follower has no leader", func() bool { return g.nodes[alone].Status().Leader == 0 })
	writeUntil("the follower is a candidate", func() bool { return g.nodes[alone].Status().Role == "candidate" })
	writeUntil("the leader has only one follower", func() bool { return g.nodes[lead].Status().Followers == 1 })

	missed := len(g.machines[other].applied())
	g.nodes[alone].SetLinks(nil)
	writeUntil("the follower catches up", func() bool { return len(g.machines[alone].applied()) > missed })
	st := g.nodes[lead].Status()
	assert.Equal(t, term, st.Term, "status of the original leader: Term")
	assert.Equal(t, "leader", st.Role, "status of the original leader: Role")

	g.put(alone, "after")
	g.waitForEntries(len(g.machines[alone].applied()))
}

func TestLeaderIsReplacedIfItCanOnlySendOrOnlyReceive(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]consensus.Link{"cannot send": {Mute: true}, "cannot receive": {Deaf: true}} {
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
			g.waitForEntries(2)
		})
	}
}

// A brief network failure drops a follower's proposal on its way to the leader. The follower must notify its state
// machine, even though the leader and the term have not changed.
func TestRaftNodeNotifiesStateMachineOfLostProposal(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	// Each subtest uses a 200 ms Raft tick, so that the brief link failure cannot cause an election.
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
			changes := g.machines[from].statusChanges()
			require.NoError(t, g.nodes[from].Propose([]byte("lost")))

			heal := g.nodes[from]
			if where == 1 {
				heal = g.nodes[lead]
				g.waitForDroppedFrame(lead, from)
			}
			heal.SetLinks(nil)

			g.wait("the state machine is notified", func() bool { return g.machines[from].statusChanges() > changes })
			g.leader()
			g.put(from, "after")
			g.waitForEntries(2)
		})
	}
}

// waitForDroppedFrame waits until the receiver has dropped a frame from the sender. All earlier frames on that
// connection have been read by then.
func (g *group) waitForDroppedFrame(receiver, sender int) {
	g.t.Helper()
	g.wait("a frame is dropped", func() bool { return g.nodes[receiver].DroppedFrameFrom(uint64(sender + 1)) })
}

func TestNodeStartedDuringPartitionStaysIsolated(t *testing.T) {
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
	g.wait("the leader drops a frame from the restarted node", func() bool { return g.nodes[lead].DroppedFrameFrom(uint64(back + 1)) })
	assert.Zero(t, g.nodes[back].Status().Leader, "leader of the isolated node")
	assert.LessOrEqual(t, len(g.machines[back].applied()), 1, "number of entries on the isolated node")

	g.nodes[lead].SetLinks(nil)
	g.nodes[(lead+2)%3].SetLinks(nil)
	g.leader()
	g.waitForEntries(2)
}

func TestDelayedRaftMessagesKeepTheirOrder(t *testing.T) {
	t.Parallel()
	const late = 30 * time.Millisecond
	g := newGroup(t, 3, withLongTick)
	lead := g.leader()
	from := (lead + 1) % 3
	g.put(from, "0")

	g.nodes[from].SetLinks([]consensus.Link{{Peer: uint64(lead + 1), Delay: late}})
	start := time.Now()
	g.put(from, "1")
	assert.GreaterOrEqual(t, time.Since(start), late, "latency of a proposal over a delayed link")

	const many = 100
	start = time.Now()
	for k := range many {
		require.NoError(t, g.nodes[from].Propose(fmt.Append(nil, k+2)))
	}
	g.waitForEntries(many + 2)
	t.Logf("%d proposals took %v", many, time.Since(start))
	for k, s := range g.machines[from].applied() {
		require.Equal(t, fmt.Sprint(k), s, "entry %d", k)
	}
}
