package consensus

import (
	"testing"

	"go.etcd.io/raft/v3/tracker"
)

// A new server connects again when its first snapshot has made it a member, however long that snapshot took.
func TestNewVoterThatReconnectsAfterASlowSnapshotIsWaitedFor(t *testing.T) {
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
	if got := ticksWaited(true, tracker.StateSnapshot, 2*unreachableTimeoutTicks); got != 2*unreachableTimeoutTicks {
		t.Fatalf("the leader has waited %d ticks for the snapshot", got)
	}
	if got := ticksWaited(false, tracker.StateProbe, noProgressTimeoutTicks); got != unreachableTimeoutTicks-1 {
		t.Errorf("the leader has waited %d ticks for the connection, want %d", got, unreachableTimeoutTicks-1)
	}
}

func TestProgressEndsTheAbsenceOfANewVoter(t *testing.T) {
	t.Parallel()
	n := &Node{newVoters: map[uint64]*voterProgress{}}
	n.links.Store(&map[uint64]*link{2: {}})
	for range unreachableTimeoutTicks {
		n.mayCatchUp(2, tracker.Progress{})
	}
	if !n.mayCatchUp(2, tracker.Progress{Match: 100}) {
		t.Error("the leader gives up on a voter that has just made progress")
	}
}
