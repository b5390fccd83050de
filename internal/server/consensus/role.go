package consensus

import (
	"fmt"
	"time"

	"go.etcd.io/raft/v3"
)

// Parameters for early elections, which skip the election timeout at startup and after the leader's process
// has exited.
const (
	earlyElectionTime     = 2 * time.Second
	earlyElectionInterval = 5 * time.Millisecond
	// initialVoteWaitIntervals is the initial number of intervals for which a candidate waits for votes.
	initialVoteWaitIntervals = 8
)

// campaignEarly starts an election as soon as a quorum is connected, without waiting for the election
// timeout. It is called every earlyElectionInterval. To avoid split votes, servers with higher IDs wait
// longer.
//
// Raft first holds a pre-vote, so a server that has a stale log, or has lost only its own connection to the
// leader, cannot disrupt the others. A pre-vote request is lost if the peer cannot answer yet, so the node
// retries on every call. Real votes take longer because they are written to disk, and starting another term
// would invalidate them. The node therefore backs off exponentially with each new term.
func (n *Node) campaignEarly() {
	if n.hadLeader || time.Since(n.earlyElectionStart) > earlyElectionTime {
		return
	}

	if term := n.rawNode.BasicStatus().GetTerm(); term != n.campaignTerm {
		n.campaignTerm, n.voteWaitIntervals = term, max(2*n.voteWaitIntervals, initialVoteWaitIntervals)
		n.campaignIntervals = -n.voteWaitIntervals
	}

	m := n.members.Load()
	if me := findMember(m.current, n.cfg.ID); me == nil || me.Observer || m.next != nil || n.isRemoved() {
		return
	}

	reachable := 1
	rank := 0
	voters := 0
	for _, p := range m.current {
		if p.Observer {
			continue
		}
		voters++
		l := n.link(p.ID)
		if l != nil && l.up.Load() {
			reachable++
		}
		if p.ID < n.cfg.ID && !(n.leaderDied && l != nil && l.dialRefused.Load()) {
			rank++
		}
	}

	if reachable <= voters/2 {
		n.campaignIntervals = 0
		return
	}

	n.campaignIntervals++
	if n.campaignIntervals > 6*rank {
		_ = n.rawNode.Campaign() // best effort; retried on the next call
	}
}

// forgetDeadLeader forgets the leader if its process has exited, and reports whether it did so. The other
// nodes detect the exit in the same way, and a node without a leader grants votes immediately.
func (n *Node) forgetDeadLeader() bool {
	s := n.rawNode.BasicStatus()
	l := n.link(s.Lead)
	if s.Lead == raft.None || l == nil || !l.dialRefused.Load() {
		return false
	}
	n.hadLeader, n.leaderDied = false, true
	n.skipElectionTimeout()
	return n.rawNode.ForgetLeader() == nil
}

// skipElectionTimeout allows early elections for earlyElectionTime.
func (n *Node) skipElectionTimeout() {
	n.earlyElectionStart, n.campaignTerm = time.Now(), n.rawNode.BasicStatus().GetTerm()
	n.campaignIntervals, n.voteWaitIntervals = 0, 0
}

// updateStatus publishes the leader, term and role. A leader that this node cannot reach does not count.
func (n *Node) updateStatus() {
	s := n.rawNode.BasicStatus()
	st := Status{ID: n.cfg.ID, Leader: s.Lead, Term: s.GetTerm(), Commit: s.GetCommit(), Applied: n.applied, Role: "follower"}
	m := n.members.Load()
	me := m.member(n.cfg.ID)
	if !n.leaderReachable(s.Lead) || me == nil || n.isRemoved() {
		// Report no leader. A write sent to an unreachable leader would hang until the election timeout, and
		// its outcome would then be unknown.
		st.Leader = 0
	}

	switch s.RaftState {
	case raft.StateLeader:
		st.Role = "leader"
	case raft.StateCandidate, raft.StatePreCandidate:
		st.Role = "candidate"
	}
	st.Role = m.role(n.cfg.ID, st.Role)
	if n.isRemoved() {
		st.Role = roleNone
	}

	st.NoLeader = n.isLeaderlessTooLong(st.Leader != 0, st.Role != roleNone)
	n.publishStatus(st)
}

// isLeaderlessTooLong reports whether the node has been without a leader for longer than an election takes.
func (n *Node) isLeaderlessTooLong(hasLeader, member bool) bool {
	now := n.ticks.Load()
	switch {
	case hasLeader:
		n.leaderLostAt, n.hadLeader = -1, true
		return false
	case n.leaderLostAt < 0:
		n.leaderLostAt = now
	}

	wait := int64(noLeaderTicks)
	if n.hearsQuorum() {
		wait = slowElectionTicks
	}
	return !member || now-n.leaderLostAt >= wait
}

// hearsQuorum reports whether the node has recently heard from enough voters to elect a leader.
func (n *Node) hearsQuorum() bool {
	voters, heard := 0, 0
	for _, p := range n.members.Load().current {
		if p.Observer {
			continue
		}
		voters++
		if l := n.link(p.ID); p.ID == n.cfg.ID || (l != nil && l.up.Load() && n.ticks.Load()-l.lastFrameTick.Load() <= noLeaderTicks) {
			heard++
		}
	}
	return heard > voters/2
}

// leaderReachable reports whether the leader is connected, has acted as leader on its current connection, and
// was heard from recently. Raft's own view is not enough, because observers never time out a silent leader. A
// connection alone is not enough either, because a leader that has restarted reconnects as a follower.
func (n *Node) leaderReachable(leader uint64) bool {
	if leader == n.cfg.ID {
		return true
	}
	l := n.link(leader)
	return l != nil && l.up.Load() && l.actedAsLeader.Load() && n.ticks.Load()-l.lastFrameTick.Load() <= 2*electionTicks
}

// publishStatus stores the status, and notifies the state machine if the leader, term, role or NoLeader has
// changed.
func (n *Node) publishStatus(st Status) {
	old := n.status.Load()
	n.status.Store(&st)

	if old.Leader == st.Leader && old.Term == st.Term && old.Role == st.Role && old.NoLeader == st.NoLeader {
		return
	}
	if old.Leader != st.Leader || old.Term != st.Term {
		leader := "no leader"
		if st.Leader != 0 {
			leader = fmt.Sprint("leader ", st.Leader)
		}
		n.cfg.logf("%s, term %d, role here: %s", leader, st.Term, st.Role)
	}

	n.cfg.Machine.Changed(st)
	n.notifyStatusChanged()
}
