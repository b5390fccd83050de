package consensus

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// Limits for membership changes. Timeouts are in ticks.
const (
	// changeTicks is how long the leader waits for a change to be applied before proposing it again. A
	// duplicate in the log has no effect.
	changeTicks = 4 * electionTicks
	// How long the leader waits for a new voter: absentTicks if the voter is unreachable, idleTicks if it
	// makes no progress, and snapshotTicks if it is receiving a snapshot.
	absentTicks   = 50
	idleTicks     = 500
	snapshotTicks = 6000
	// maxLag is the number of entries by which a member may lag and still be promoted to voter.
	maxLag = 500
)

// reconcileMembers runs on every tick of the Raft loop. On the leader, it moves the membership one step
// towards the machine's target. New members first join as learners. Once they have caught up, the voter set
// changes atomically by joint consensus. A leader that is about to lose its vote transfers leadership first.
func (n *Node) reconcileMembers() {
	m := n.members.Load()
	if n.rn.BasicStatus().RaftState != raft.StateLeader {
		n.newVoters = nil
		return
	}
	if m.next != nil {
		n.newVoters = nil
		n.leaveJointConsensus()
		return
	}
	if n.removeEmptied(m) {
		return
	}
	want := n.cfg.Machine.Target()
	if len(want) == 0 {
		want = peers(m.current)
	}
	gone := slices.ContainsFunc(m.current, n.hasStopped)
	if !gone && slices.Equal(peers(m.current), want) {
		n.newVoters = nil
		return
	}
	if n.retryChangeIn > 0 {
		n.retryChangeIn--
		return
	}
	if gone { // remove stopped servers first, because their IDs may rejoin with different data
		n.proposeMembers(m, peers(m.current))
		return
	}
	if extra := newcomers(m.current, want); len(extra) > 0 {
		n.proposeMembers(m, append(peers(m.current), extra...))
		return
	}
	switch n.caughtUp(m, want) {
	case votersLag:
	case votersUnreachable:
		n.cfg.Machine.Unreachable(want)
		n.retryChangeIn = changeTicks
	case votersUpToDate:
		if !isVoter(want, n.cfg.ID) {
			if to := n.successor(want); to != 0 {
				n.rn.TransferLeader(to)
				n.retryChangeIn = electionTicks
				return
			}
		}
		n.proposeMembers(m, want)
	}
}

// leaveJointConsensus proposes the entry that completes a joint consensus. The Raft library normally does
// this when it applies the change, but during a leadership transfer it would wait until another entry
// arrives.
func (n *Node) leaveJointConsensus() {
	n.retryChangeIn--
	if n.retryChangeIn <= 0 {
		n.retryChangeIn = changeTicks
		_ = n.rn.ProposeConfChange(new(pb.ConfChangeV2)) // no effect if the change is already complete
	}
}

// isRemovedAndUnreachable reports whether m was removed by a reconfig and can no longer be reached, so that
// the leader can stop sending it the log.
func (n *Node) hasStopped(m member) bool { return m.left && !n.isReachable(m.ID) }

// isReachable reports whether a server is connected, or was heard from within absentTicks.
func (n *Node) isReachable(id uint64) bool {
	l := n.link(id)
	return id == n.cfg.ID || (l != nil && !l.refused.Load() && (l.up.Load() || n.ticks.Load()-l.lastFrameTick.Load() <= absentTicks))
}

// isVoter reports whether a server is one of the voters.
func isVoter(all []Peer, id uint64) bool {
	return slices.ContainsFunc(all, func(p Peer) bool { return p.ID == id && !p.Observer })
}

// newcomers returns the peers in want that are not yet members, marked as observers.
func newcomers(now []member, want []Peer) []Peer {
	var extra []Peer
	for _, p := range want {
		if find(now, p.ID) == nil {
			p.Observer = true
			extra = append(extra, p)
		}
	}
	return extra
}

// proposeMembers proposes a new member list. A server that is not in the list loses its vote, but keeps
// receiving the log for as long as it runs.
func (n *Node) proposeMembers(m *membership, want []Peer) {
	cc, next := &pb.ConfChangeV2{}, members(want)
	add := func(typ pb.ConfChangeType, id uint64) {
		cc.Changes = append(cc.Changes, &pb.ConfChangeSingle{Type: &typ, NodeId: &id})
	}
	for _, p := range m.current {
		switch {
		case find(next, p.ID) != nil:
		case n.isReachable(p.ID) && !n.isEmptied(p):
			p.left, p.Observer = true, true
			next = append(next, p)
		default:
			add(pb.ConfChangeRemoveNode, p.ID)
		}
	}
	cc.Context = appendMembers(nil, setAddedIndex(sorted(next), m.current, 0))
	for _, p := range next {
		old := find(m.current, p.ID)
		switch {
		case old != nil && old.Observer == p.Observer:
		case p.Observer:
			add(pb.ConfChangeAddLearnerNode, p.ID)
		default:
			add(pb.ConfChangeAddNode, p.ID)
		}
	}
	if len(cc.Changes) == 0 { // only addresses change; Raft would take an empty change as leaving joint consensus
		add(pb.ConfChangeUpdateNode, n.cfg.ID)
	}
	n.retryChangeIn = changeTicks
	_ = n.rn.ProposeConfChange(cc) // reconcileMembers proposes the change again if it is lost
}

// votersState describes whether the target voters are ready to vote.
type votersState int

const (
	votersLag votersState = iota
	votersUpToDate
	votersUnreachable
)

// newVoter is the progress of a new voter, as the leader sees it.
type newVoter struct {
	match  uint64
	idle   int // ticks without progress
	absent int // ticks without a connection
}

// caughtUp reports whether the target voters are up to date. The leader eventually stops waiting for voters
// that are unreachable or make no progress. The change can then proceed only if a quorum of the target voters
// is up to date, as in Apache ZooKeeper.
func (n *Node) caughtUp(m *membership, want []Peer) votersState {
	if n.newVoters == nil {
		n.newVoters = make(map[uint64]*newVoter)
	}
	st := n.rn.Status()
	voters, good := 0, 0
	waitNew, waitOld := false, false
	for _, p := range want {
		if p.Observer {
			continue
		}
		voters++
		pr := st.Progress[p.ID]
		l := n.link(p.ID)
		if p.ID == n.cfg.ID || (l != nil && l.up.Load() && pr.State == tracker.StateReplicate && pr.RecentActive && pr.Match+maxLag >= st.GetCommit()) {
			good++
			continue
		}
		coming := n.mayCatchUp(p.ID, pr)
		if old := find(m.current, p.ID); old == nil || old.Observer {
			waitNew = waitNew || coming
		} else {
			waitOld = waitOld || coming
		}
	}
	switch {
	case good == voters || (good > voters/2 && !waitNew):
		return votersUpToDate
	case waitNew || waitOld:
		return votersLag
	}
	return votersUnreachable
}

// mayCatchUp updates the progress counters of a lagging voter, and reports whether the leader should keep
// waiting for it. It is called once per tick.
func (n *Node) mayCatchUp(id uint64, pr tracker.Progress) bool {
	j := n.newVoters[id]
	if j == nil {
		j = &newVoter{}
		n.newVoters[id] = j
	}
	j.idle++
	if pr.Match > j.match {
		j.match, j.idle, j.absent = pr.Match, 0, 0
	}
	j.absent++
	if l := n.link(id); l != nil && l.up.Load() {
		j.absent = 0
	}
	switch {
	case j.absent >= absentTicks:
		return false
	case pr.State == tracker.StateSnapshot:
		return j.idle < snapshotTicks
	}
	return j.idle < idleTicks
}

// successor chooses the target of a leadership transfer: the connected server with the longest log that is a
// voter both now and in want. It returns 0 if there is none.
func (n *Node) successor(want []Peer) uint64 {
	best, match := uint64(0), uint64(0)
	for id, pr := range n.rn.Status().Progress {
		l := n.link(id)
		if id == n.cfg.ID || pr.IsLearner || !pr.RecentActive || l == nil || !l.up.Load() {
			continue
		}
		if !isVoter(want, id) {
			continue
		}
		if best == 0 || pr.Match > match || (pr.Match == match && id < best) {
			best, match = id, pr.Match
		}
	}
	return best
}
