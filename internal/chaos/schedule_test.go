package chaos

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/localcluster"
)

func rounds(seed uint64, size int, cuts bool) (all []Round) {
	for r := range Schedule(seed, Minority(size, cuts)) {
		if all = append(all, r); len(all) == 500 {
			break
		}
	}
	return all
}

func TestSameSeedProducesSameFaultSchedule(t *testing.T) {
	assert.Equal(t, rounds(7, 5, true), rounds(7, 5, true), "schedules with the same seed")
	assert.NotEqual(t, rounds(8, 5, true), rounds(7, 5, true), "schedules with different seeds")
}

func TestScheduledFaultsAreBriefAndAffectOnlyMinorityOfServers(t *testing.T) {
	for size := MinSize; size <= 9; size++ {
		status := localcluster.Status{Nodes: []localcluster.NodeStatus{{ID: 1, State: "leader"}}}
		for id := 2; id <= size; id++ {
			status.Nodes = append(status.Nodes, localcluster.NodeStatus{ID: id, State: "follower"})
		}
		roles := rolesOf(status)

		for _, r := range rounds(1, size, true) {
			f := r.Faults[0]
			unknown := slices.ContainsFunc(f.Servers, func(role string) bool { return roles[role] == "" })
			require.Len(t, r.Faults, 1, "faults in one round")
			require.NotEmpty(t, f.Servers, "servers affected by %v", f)
			require.Less(t, 2*len(f.Servers), size, "%v must affect only a minority", f)
			require.False(t, unknown, "%v names a role that a cluster of %d does not have", f, size)
			require.LessOrEqual(t, 3*f.Lasts, leasetime.MaxStall, "three times the duration of %v", f) // a client can experience consecutive faults as one long outage
		}
	}
}

// Waiting for a quorum while the leader is paused would take all of syncLimit.
func TestFaultScheduleResumesPausedServersBeforeWaitingForQuorum(t *testing.T) {
	for _, r := range rounds(1, 3, false) {
		if r.Faults[0].Kind == Pause {
			require.True(t, r.HealFirst, "HealFirst of %v", r.Faults[0])
		}
	}
}

func TestFaultScheduleIncludesNetworkPartitionsOnlyIfSupported(t *testing.T) {
	for cuts, want := range map[bool]map[Kind]bool{true: {Kill: true, Pause: true, Isolate: true}, false: {Kill: true, Pause: true}} {
		got := make(map[Kind]bool)
		for _, r := range rounds(1, 3, cuts) {
			got[r.Faults[0].Kind] = true
		}
		assert.Equal(t, want, got, "fault kinds with cuts=%v", cuts)
	}
}

func TestFindingLeaderAndFollowersReturnsNilIfClusterIsUnhealthy(t *testing.T) {
	for _, third := range []localcluster.NodeStatus{{State: "killed"}, {State: "paused"}, {State: "waiting"}, {State: "leader"}, {State: "follower", CutTo: []int{1}}} {
		status := localcluster.Status{Nodes: []localcluster.NodeStatus{{ID: 1, State: "leader"}, {ID: 2, State: "follower"}, third}}
		assert.Nil(t, rolesOf(status), "rolesOf with the server %+v", third)
	}
}
