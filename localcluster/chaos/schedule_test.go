package chaos

import (
	"reflect"
	"slices"
	"testing"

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

func TestSameSeedGivesTheSameSchedule(t *testing.T) {
	if !reflect.DeepEqual(rounds(7, 5, true), rounds(7, 5, true)) {
		t.Error("one seed has two schedules")
	}
	if reflect.DeepEqual(rounds(7, 5, true), rounds(8, 5, true)) {
		t.Error("two seeds have one schedule")
	}
}

func TestMinorityLeavesAQuorumAndTheLeaseOfAHolder(t *testing.T) {
	for size := MinSize; size <= 9; size++ {
		status := localcluster.Status{Nodes: []localcluster.NodeStatus{{ID: 1, State: "leader"}}}
		for id := 2; id <= size; id++ {
			status.Nodes = append(status.Nodes, localcluster.NodeStatus{ID: id, State: "follower"})
		}
		roles := rolesOf(status)
		for _, r := range rounds(1, size, true) {
			f := r.Faults[0]
			unknown := slices.ContainsFunc(f.Servers, func(role string) bool { return roles[role] == "" })
			if len(r.Faults) != 1 || len(f.Servers) == 0 || 2*len(f.Servers) >= size || unknown {
				t.Fatalf("%d servers: %v", size, r.Faults)
			}
			if 3*f.Lasts > leasetime.MaxStall { // outages that follow each other closely add up
				t.Fatalf("%v lasts %v", f, f.Lasts)
			}
		}
	}
}

func TestPausedLeaderResumesWithoutWaitingForAnElection(t *testing.T) {
	for _, r := range rounds(1, 3, false) {
		if r.Faults[0].Kind == Pause && !r.HealFirst {
			t.Fatalf("%v ends only when the other servers serve", r.Faults[0])
		}
	}
}

func TestMinorityUsesTheFaultsOfTheEngine(t *testing.T) {
	for cuts, want := range map[bool]map[Kind]bool{true: {Kill: true, Pause: true, Isolate: true}, false: {Kill: true, Pause: true}} {
		got := make(map[Kind]bool)
		for _, r := range rounds(1, 3, cuts) {
			got[r.Faults[0].Kind] = true
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("cuts %v: %v", cuts, got)
		}
	}
}

func TestNoFaultIsAimedWhileAnotherIsInForce(t *testing.T) {
	for _, third := range []localcluster.NodeStatus{{State: "killed"}, {State: "paused"}, {State: "waiting"}, {State: "leader"}, {State: "follower", CutTo: []int{1}}} {
		status := localcluster.Status{Nodes: []localcluster.NodeStatus{{ID: 1, State: "leader"}, {ID: 2, State: "follower"}, third}}
		if roles := rolesOf(status); roles != nil {
			t.Errorf("with %+v: %v", third, roles)
		}
	}
}
