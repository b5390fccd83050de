package consensus_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestAnyNodeCanRequestLeadershipTransferToChosenNode checks that any node can request a transfer, and that no applied
// entry is lost.
func TestAnyNodeCanRequestLeadershipTransferToChosenNode(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, withLongTick)

	n := 0
	for _, requester := range []int{0, 1, 2} {
		lead := g.leader()
		for _, to := range []int{(lead + 1) % 3, lead} {
			g.put(requester, fmt.Sprint(n))
			n++
			err := g.nodes[requester].TransferLeader(t.Context(), uint64(to+1))
			require.NoError(t, err, "node %d requests a transfer to node %d", requester+1, to+1)
			assert.Equal(t, to, g.leader(), "index of the leader after the transfer")
		}
	}

	g.put(0, "after")
	g.waitForEntries(n + 1)
}

// TestLeadershipTransferToUnavailableNodeFails checks that the leader stays in place if the chosen node is stopped or
// unknown.
func TestLeadershipTransferToUnavailableNodeFails(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, nil)
	lead := g.leader()
	gone, other := (lead+1)%3, (lead+2)%3
	g.stop(gone)

	for _, to := range []int{gone + 1, 7} {
		assert.ErrorIs(t, g.nodes[other].TransferLeader(t.Context(), uint64(to)), consensus.ErrTransfer, "TransferLeader(%d)", to)
	}

	g.put(other, "goes on")
	assert.Equal(t, uint64(lead+1), g.nodes[lead].Status().Leader, "leader after the failed transfers")
}

// Raft's joint consensus needs two log entries to change the voters. The leader must propose the second entry even if
// it applies the first during a leadership transfer.
func TestMembershipChangeCompletesDuringLeadershipTransfer(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	g := newGroup(t, 3, nil)
	g.join()

	for round := range 20 {
		want := g.peersByID(1, 2, 3, -4)
		if round%2 == 0 {
			want = g.peersByID(1, 2, -3, 4)
		}
		g.setTarget(want)

		for end := time.Now().Add(time.Duration(round) * 5 * time.Millisecond); time.Now().Before(end); {
			_ = g.nodes[0].TransferLeader(t.Context(), uint64(round%2+1)) // the transfer does not have to succeed
		}
		g.wait(fmt.Sprint("all nodes have the membership of round ", round), func() bool {
			return !slices.ContainsFunc(g.nodes, func(n *consensus.Node) bool { return !slices.Equal(n.Members(), want) })
		})
	}
}

func TestLeadershipTransferElectsANewLeaderInTheNextTerm(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3, withLongTick)
	lead := g.leader()
	other := (lead + 1) % 3
	g.put(other, "before")
	term := g.nodes[other].Status().Term

	g.nodes[lead].HandOver()
	g.wait("the old leader knows its successor", func() bool { // HandOver can return before the election finishes
		st := g.nodes[lead].Status()
		return st.Leader != uint64(lead+1) && st.Leader != 0
	})
	assert.Equal(t, term+1, g.nodes[lead].Status().Term, "term after HandOver")

	g.stop(lead)
	g.put(other, "after")
	g.waitForEntries(2)
}
