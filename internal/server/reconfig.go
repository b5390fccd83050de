package server

import (
	"time"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/wire"
)

// A reconfig has three steps. First, the request is logged as a transaction, which is validated when applied
// and stores the target membership in the tree. Second, the current leader moves the Raft membership towards
// that target. Third, the entry that completes the change updates /zookeeper/config and triggers the reply.
// The client's connection waits throughout, and survives a leader change unless the request was lost.
//
// A removed server keeps running without a vote, and keeps its clients, until it is stopped. If it is
// restarted, it waits to be added.

// submitReconfig proposes a reconfig and waits until it succeeds or fails.
func (c *conn) submitReconfig(t *tree.Txn) bool {
	rules := tree.ReconfigRules{Enabled: c.s.cfg.Reconfig, Alone: c.s.cfg.Alone}
	t.Body = append(rules.Append(nil), t.Body...)

	c.reconfigTerm.Store(c.s.status.Load().Term)
	defer c.reconfigTerm.Store(0)
	c.s.wakeSweep()
	if c.s.propose(t) != nil {
		return false
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.closed && len(c.queue) > 0 {
		c.queueShrunk.Wait()
	}
	return !c.closed
}

// reconfigPredatesTerm reports whether the connection is waiting for a reconfig that was proposed before
// term. Whether the proposal survived is known only once the first entry of the new term is applied.
func (c *conn) reconfigPredatesTerm(term uint64) bool {
	proposedTerm := c.reconfigTerm.Load()
	return proposedTerm != 0 && proposedTerm < term
}

// closeLostReconfigs closes connections whose reconfig request never reached the log. It is called when the
// first entry of a term is applied.
func (s *Server) closeLostReconfigs(term uint64) {
	for _, c := range s.clients() {
		if c.reconfigPredatesTerm(term) && c.hasPendingWrite() {
			c.closeNow()
		}
	}
}

// Members records a new Raft membership in the tree. If that completes a reconfig, it fires the watches on
// /zookeeper/config and replies to the waiting client. It implements [consensus.Machine].
func (m *stateMachine) Members(e consensus.Entry, members []Peer) {
	s := (*Server)(m)
	all := make([]tree.Member, len(members))
	for i, p := range members {
		all[i] = tree.Member(p)
	}

	s.mu.Lock()
	if e.Index <= 1 {
		if len(all) > 1 || s.cfg.Alone {
			s.tree.Found(all, s.cfg.Reconfig)
			s.publishConfiguredAddresses(s.tree)
		}
		s.storeTargetMembers()
		s.mu.Unlock()
		return
	}

	var res tree.Result
	res.Asker = s.tree.MembersAre(e.Term, all, &res)
	s.storeTargetMembers()
	changed := len(res.Changes) > 0
	s.publishResult(&tree.Txn{Op: wire.OpReconfig}, &res, time.Now())
	s.mu.Unlock()

	if changed {
		s.moveClientPort(members, &res.Stat)
	}
	s.flushDirtyConns()
}

// publishConfiguredAddresses writes the addresses from the startup configuration to /zookeeper/config if
// reconfig is disabled. Curator takes its server list from that znode, so stale addresses would make it
// abandon servers that have moved.
func (s *Server) publishConfiguredAddresses(t *tree.Tree) {
	if s.cfg.Reconfig {
		return
	}
	configured := make([]tree.Member, len(s.cfg.Peers))
	for i, p := range s.cfg.Peers {
		configured[i] = tree.Member(p)
	}
	t.ShowAddresses(configured)
}

// storeTargetMembers caches the tree's target membership for [stateMachine.Target]. The caller holds the tree
// lock.
func (s *Server) storeTargetMembers() {
	want, _ := s.tree.Target()
	s.targetMembers = make([]Peer, len(want))
	for i, m := range want {
		s.targetMembers[i] = Peer(m)
	}
}

// Target returns the membership that the last reconfig asks for.
func (m *stateMachine) Target() []Peer { return m.targetMembers }

// Unreachable proposes aborting a reconfig that cannot be completed.
func (m *stateMachine) Unreachable([]Peer) {
	s := (*Server)(m)
	s.mu.RLock()
	_, id := s.tree.Target()
	s.mu.RUnlock()
	if id != 0 {
		// If the proposal is lost, the leader calls Unreachable again.
		_ = s.propose(&tree.Txn{Op: wire.OpReconfig, Body: wire.AppendInt64(nil, id)})
	}
}

// answerReconfig replies to the client that requested a reconfig, if the reconfig has now finished and the
// client is connected to this server. The caller holds the tree lock.
func (s *Server) answerReconfig(txn *tree.Txn, res *tree.Result, now time.Time) {
	if txn.Op != wire.OpReconfig {
		return
	}
	s.storeTargetMembers()

	c := s.connByNonce(res.Asker)
	if c == nil {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || len(c.queue) == 0 || !c.queue[0].reconfigApplied {
		return
	}

	r := c.dequeueLocked()
	c.replyToWrite(r, res)
	c.recordQueued(&r, now)
	c.answerQueuedReads(now)
	s.markDirty(c)
}

// isStandalone reports whether the server is in ZooKeeper's standalone mode, as opposed to being an ensemble
// member.
func (s *Server) isStandalone() bool {
	return !s.cfg.Join && !s.cfg.Alone && len(s.node.Members()) <= 1
}
