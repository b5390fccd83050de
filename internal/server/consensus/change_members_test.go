package consensus

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/tracker"
)

// A server that joins the cluster reconnects to the leader after loading its first snapshot. The time spent on the
// snapshot must not count toward the leader's timeout for that reconnection.
func TestLeaderWaitsForNewVoterToReconnectAfterSlowSnapshot(t *testing.T) {
	t.Parallel()
	n, l := &Node{newVoters: map[uint64]*voterProgress{}}, &link{}
	n.links.Store(&map[uint64]*link{2: l})
	ticksWaited := func(up bool, state tracker.StateType, most int) (ticks int) {
		l.up.Store(up)
		for ticks < most && n.mayCatchUp(2, tracker.Progress{State: state}) {
			ticks++
		}
		return ticks
	}

	got := ticksWaited(true, tracker.StateSnapshot, 2*unreachableTimeoutTicks)
	require.Equal(t, 2*unreachableTimeoutTicks, got, "ticks that the leader waited for the snapshot")
	if got := ticksWaited(false, tracker.StateProbe, noProgressTimeoutTicks); got != unreachableTimeoutTicks-1 {
		t.Errorf("the leader has waited %d ticks for the connection, want %d", got, unreachableTimeoutTicks-1)
	}
}

func TestAddingVoterDoesNotTimeOutWhileVoterIsCatchingUp(t *testing.T) {
	t.Parallel()
	n := &Node{newVoters: map[uint64]*voterProgress{}}
	n.links.Store(&map[uint64]*link{2: {}})
	for range unreachableTimeoutTicks {
		n.mayCatchUp(2, tracker.Progress{})
	}
	assert.True(t, n.mayCatchUp(2, tracker.Progress{Match: 100}), "mayCatchUp for a voter that has just made progress")
}
