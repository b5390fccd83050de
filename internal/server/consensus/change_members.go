package consensus

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// Limits for membership changes. Timeouts are in ticks.
const (
	// memberChangeRetryTicks is how long the leader waits for a change to be applied before proposing it again. A
	// duplicate in the log has no effect.
	memberChangeRetryTicks = 4 * electionTicks
	// How long the leader waits for a new voter: unreachableTimeoutTicks if the voter is unreachable, noProgressTimeoutTicks if it
	// makes no progress, and snapshotTimeoutTicks if it is receiving a snapshot.
	unreachableTimeoutTicks = 50
	noProgressTimeoutTicks  = 500
	snapshotTimeoutTicks    = 6000
	// maxPromotionLag is the number of entries by which a member may lag and still be promoted to voter.
	maxPromotionLag = 500
)

// reconcileMembers runs on every tick of the Raft loop. On the leader, it moves the membership one step
// towards the machine's target. New members first join as learners. Once they have caught up, the voter set
// changes atomically by joint consensus. A leader that is about to lose its vote transfers leadership first.
func (n *Node) reconcileMembers() {
	m := n.members.Load()
	if n.rawNode.BasicStatus().RaftState != raft.StateLeader {
		n.newVoters = nil
		return
	}

	if m.next != nil {
		n.newVoters = nil
		n.leaveJointConsensus()
		return
	}

	if n.removeMemberWithLostData(m) {
		return
	}

	want := n.cfg.Machine.Target()
	if len(want) == 0 {
		want = toPeers(m.current)
	}
	gone := slices.ContainsFunc(m.current, n.isRemovedAndUnreachable)
	if !gone && slices.Equal(toPeers(m.current), want) {
		n.newVoters = nil
		return
	}

	if n.ticksUntilChangeRetry > 0 {
		n.ticksUntilChangeRetry--
		return
	}

	if gone { // remove stopped servers first, because their IDs may rejoin with different data
		n.proposeMembers(m, toPeers(m.current))
		return
	}

	if extra := peersToAdd(m.current, want); len(extra) > 0 {
		n.proposeMembers(m, append(toPeers(m.current), extra...))
		return
	}

	switch n.targetVotersState(m, want) {
	case votersLagging:
	case votersUnreachable:
		n.cfg.Machine.Unreachable(want)
		n.ticksUntilChangeRetry = memberChangeRetryTicks
	case votersUpToDate:
		if !isVoter(want, n.cfg.ID) {
			if to := n.successor(want); to != 0 {
				n.rawNode.TransferLeader(to)
				n.ticksUntilChangeRetry = electionTicks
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
	n.ticksUntilChangeRetry--
	if n.ticksUntilChangeRetry <= 0 {
		n.ticksUntilChangeRetry = memberChangeRetryTicks
		_ = n.rawNode.ProposeConfChange(new(pb.ConfChangeV2)) // no effect if the change is already complete
	}
}

// isRemovedAndUnreachable reports whether m was removed by a reconfig and can no longer be reached, so that
// the leader can stop sending it the log.
func (n *Node) isRemovedAndUnreachable(m member) bool { return m.removed && !n.isReachable(m.ID) }

// isReachable reports whether a server is connected, or was heard from within unreachableTimeoutTicks.
func (n *Node) isReachable(id uint64) bool {
	l := n.link(id)
	return id == n.cfg.ID || (l != nil && !l.dialRefused.Load() && (l.up.Load() || n.ticks.Load()-l.lastFrameTick.Load() <= unreachableTimeoutTicks))
}

// isVoter reports whether a server is one of the voters.
func isVoter(all []Peer, id uint64) bool {
	return slices.ContainsFunc(all, func(p Peer) bool { return p.ID == id && !p.Observer })
}

// peersToAdd returns the peers in want that are not yet members, marked as observers.
func peersToAdd(now []member, want []Peer) []Peer {
	var extra []Peer
	for _, p := range want {
		if findMember(now, p.ID) == nil {
			p.Observer = true
			extra = append(extra, p)
		}
	}
	return extra
}

// proposeMembers proposes a new member list. A server that is not in the list loses its vote, but keeps
// receiving the log for as long as it runs.
func (n *Node) proposeMembers(m *membership, want []Peer) {
	cc, next := &pb.ConfChangeV2{}, toMembers(want)
	add := func(typ pb.ConfChangeType, id uint64) {
		cc.Changes = append(cc.Changes, &pb.ConfChangeSingle{Type: &typ, NodeId: &id})
	}

	for _, p := range m.current {
		switch {
		case findMember(next, p.ID) != nil:
		case n.isReachable(p.ID) && !n.hasLostData(p):
			p.removed, p.Observer = true, true
			next = append(next, p)
		default:
			add(pb.ConfChangeRemoveNode, p.ID)
		}
	}

	cc.Context = appendMembers(nil, setAddedIndex(sortMembersByID(next), m.current, 0))
	for _, p := range next {
		old := findMember(m.current, p.ID)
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

	n.ticksUntilChangeRetry = memberChangeRetryTicks
	_ = n.rawNode.ProposeConfChange(cc) // reconcileMembers proposes the change again if it is lost
}

// votersState describes whether the target voters are ready to vote.
type votersState int

const (
	votersLagging votersState = iota
	votersUpToDate
	votersUnreachable
)

// voterProgress is the progress of a new voter, as the leader sees it.
type voterProgress struct {
	matchIndex           uint64
	ticksWithoutProgress int // ticks without progress
	ticksDisconnected    int // ticks without a connection
}

// targetVotersState reports whether the target voters are up to date. The leader eventually stops waiting for voters
// that are unreachable or make no progress. The change can then proceed only if a quorum of the target voters
// is up to date, as in Apache ZooKeeper.
func (n *Node) targetVotersState(m *membership, want []Peer) votersState {
	if n.newVoters == nil {
		n.newVoters = make(map[uint64]*voterProgress)
	}

	st := n.rawNode.Status()
	voters, upToDate := 0, 0
	waitNew, waitOld := false, false
	for _, p := range want {
		if p.Observer {
			continue
		}
		voters++

		pr := st.Progress[p.ID]
		l := n.link(p.ID)
		if p.ID == n.cfg.ID || (l != nil && l.up.Load() && pr.State == tracker.StateReplicate && pr.RecentActive && pr.Match+maxPromotionLag >= st.GetCommit()) {
			upToDate++
			continue
		}

		mayCatchUp := n.mayCatchUp(p.ID, pr)
		if old := findMember(m.current, p.ID); old == nil || old.Observer {
			waitNew = waitNew || mayCatchUp
		} else {
			waitOld = waitOld || mayCatchUp
		}
	}

	switch {
	case upToDate == voters || (upToDate > voters/2 && !waitNew):
		return votersUpToDate
	case waitNew || waitOld:
		return votersLagging
	}
	return votersUnreachable
}

// mayCatchUp updates the progress counters of a lagging voter, and reports whether the leader should keep
// waiting for it. It is called once per tick.
func (n *Node) mayCatchUp(id uint64, pr tracker.Progress) bool {
	j := n.newVoters[id]
	if j == nil {
		j = &voterProgress{}
		n.newVoters[id] = j
	}

	j.ticksWithoutProgress++
	if pr.Match > j.matchIndex {
		j.matchIndex = pr.Match
		j.ticksWithoutProgress = 0
		j.ticksDisconnected = 0
	}

	j.ticksDisconnected++
	if l := n.link(id); l != nil && l.up.Load() {
		j.ticksDisconnected = 0
	}

	switch {
	case j.ticksDisconnected >= unreachableTimeoutTicks:
		return false
	case pr.State == tracker.StateSnapshot:
		return j.ticksWithoutProgress < snapshotTimeoutTicks
	}
	return j.ticksWithoutProgress < noProgressTimeoutTicks
}

// successor chooses the target of a leadership transfer: the connected server with the longest log that is a
// voter both now and in want. It returns 0 if there is none.
func (n *Node) successor(want []Peer) uint64 {
	best, match := uint64(0), uint64(0)
	for id, pr := range n.rawNode.Status().Progress {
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
