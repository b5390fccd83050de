package server

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"math"
	"time"

	"github.com/zooctl/zooctl/localcluster/server/consensus"
	"github.com/zooctl/zooctl/localcluster/server/tree"
	"github.com/zooctl/zooctl/ops/wire"
)

// openSession proposes the session that a client asks for: a new one, or an existing one that moves to this
// server. It returns when the session is open, refused, or the connection has ended, and reports whether it is
// open. A wrong password or an unknown session is detected when the transaction is applied.
//
// If the proposal may be lost, the same transaction is proposed again. Should both be applied, the second has no
// effect.
func (s *Server) openSession(c *conn, req *wire.ConnectRequest) bool {
	t, err := s.sessionTxn(c, req)
	if err != nil {
		return false
	}
	for s.awaitLeader() {
		turn := s.nextTurn()
		_ = s.propose(t) // after a failure the status changes, and the loop tries again
		select {
		case <-c.ready:
			return c.isOpen()
		case <-turn:
		}
	}
	return false
}

// sessionTxn returns the transaction that opens the session.
func (s *Server) sessionTxn(c *conn, req *wire.ConnectRequest) (*tree.Txn, error) {
	if req.SessionID != 0 {
		pw := make([]byte, wire.PasswordLen)
		if len(req.Password) == len(pw) {
			copy(pw, req.Password)
		}
		return &tree.Txn{Session: req.SessionID, Conn: c.nonce, Op: wire.OpAttach, Body: pw}, nil
	}
	rec := wire.SessionRecord{ID: s.sessions.Add(1), Timeout: s.negotiate(req.Timeout)}
	if _, err := rand.Read(rec.Password[:]); err != nil {
		return nil, err
	}
	return &tree.Txn{Session: rec.ID, Conn: c.nonce, Op: wire.OpCreateSession, Body: rec.Append(nil)}, nil
}

// negotiate limits a timeout in milliseconds to the configured range, by default 2 to 20 ticks.
func (s *Server) negotiate(ms int32) int32 {
	return int32(min(max(int64(ms), s.cfg.MinTimeout.Milliseconds()), s.cfg.MaxTimeout.Milliseconds(), math.MaxInt32))
}

// answerConnect answers the connect request, once. "Unknown/expired session or bad password
// -> reply timeout 0, sid 0, 16 zero bytes, then close; never a new session".
// The caller holds c.mu and the tree's lock.
func (c *conn) answerConnect(txn *tree.Txn, res *tree.Result, now time.Time) {
	if c.isReady || c.out.ending() {
		return
	}
	r := wire.ConnectResponse{Password: make([]byte, wire.PasswordLen), HasReadOnly: c.hello.HasReadOnly}
	sess, ok := c.s.tree.Session(txn.Session)
	ok = ok && res.Code == wire.CodeOK
	if ok {
		r.Timeout, r.SessionID = sess.Timeout, sess.ID
		copy(r.Password, sess.Password[:])
		c.sid.Store(sess.ID)
		c.timeout.Store(sess.Timeout)
		c.touch()
	} else {
		c.out.closeAfterLast()
	}
	b := c.out.lock()
	start := len(b)
	b = wire.PutLength(r.Append(append(b, 0, 0, 0, 0)), start)
	c.replied = reply{zxid: res.Zxid, size: len(b) - start - 4}
	c.out.unlock(b)
	c.countSent()
	c.noteQueued(&request{op: wire.OpCreateSession, at: c.helloAt}, now)
	c.open(ok)
}

// keepTime updates the leader's session clock after a transaction that opens or closes a session.
func (s *Server) keepTime(txn *tree.Txn, res *tree.Result, now time.Time) {
	opened := res.Code == wire.CodeOK && (txn.Op == wire.OpCreateSession || txn.Op == wire.OpAttach)
	if !opened && res.Closed == 0 {
		return
	}
	s.clockMu.Lock()
	defer s.clockMu.Unlock()
	switch {
	case !s.leading:
	case opened:
		if sess, ok := s.tree.Session(txn.Session); ok {
			s.clock.Add(sess.ID, timeout(sess), now)
			s.wakeSweep()
		}
	default:
		s.clock.Remove(res.Closed)
	}
}

func timeout(s tree.Session) time.Duration { return time.Duration(s.Timeout) * time.Millisecond }

// Changed handles a new leader or term, or a broken link to the leader. A pending write may never be answered
// then, so its connection is closed. Other clients stay during the election, and are disconnected if it takes too
// long. No write is lost if only the vote of this server has changed.
func (m *machine) Changed(st consensus.Status) {
	s := (*Server)(m)
	old := s.status.Load()
	lost := st.Role == old.Role || st.Leader != old.Leader || st.Term != old.Term
	s.noteLeader(&st, time.Now())
	s.noteLeaderless(&st, time.Now())
	leads := st.Leader == st.ID
	s.clockMu.Lock()
	s.leading = leads
	s.clock.Reset()
	if leads {
		s.restartSessionTimeouts(time.Now())
	}
	s.clockMu.Unlock()
	for _, c := range s.clients() {
		if (st.NoLeader && c.sentConnect()) || (lost && c.pending() && !c.reconfigPredatesTerm(st.Term)) {
			c.closeNow()
		}
	}
	// A proposal from here on belongs to the new status.
	s.status.Store(&st)
	s.wakeSweep() // the leader may have sent a snapshot with sessions
	if st.Leader != 0 {
		s.dismissReaders()
	}
	s.connsMu.Lock()
	close(s.statusChanged)
	s.statusChanged = make(chan struct{})
	s.connsMu.Unlock()
}

// nextTurn returns a channel that is closed when the status changes.
func (s *Server) nextTurn() <-chan struct{} {
	s.connsMu.Lock()
	defer s.connsMu.Unlock()
	return s.statusChanged
}

// awaitLeader waits for the end of an election and reports whether there is a leader.
func (s *Server) awaitLeader() bool {
	if s.serving() {
		return true
	}
	for {
		turn := s.nextTurn()
		switch st := s.status.Load(); {
		case st.Leader != 0:
			return true
		case st.NoLeader:
			return false
		}
		select {
		case <-turn:
		case <-s.ctx.Done():
			return false
		}
	}
}

// restartSessionTimeouts restarts the timeout of every session, for a new leader that has heard of no client yet. The caller holds
// clockMu; no entry is being applied.
func (s *Server) restartSessionTimeouts(now time.Time) {
	for sess := range s.tree.Sessions() {
		s.clock.Add(sess.ID, timeout(sess), now)
	}
}

// sweep reports to the leader which clients were heard from, and on the leader expires the sessions of silent
// clients. It ends with ctx.
//
// A report may be late by one period, and a server that is killed loses the last one. So the leader expires a
// session two periods after its timeout, and never before the client was silent for the whole timeout.
func (s *Server) sweep(ctx context.Context) {
	period := min(max(s.cfg.TickTime/8, 5*time.Millisecond), 250*time.Millisecond)
	longest := 4 * period
	t := time.NewTimer(period)
	defer t.Stop()
	last, asleep := time.Now(), false
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		case <-s.sweepSoon:
			if early := period - time.Since(last); early > 0 {
				t.Reset(early)
				asleep = false
				continue
			}
		}
		now := time.Now()
		again := s.sendTouches(now)
		// If this process was stopped, it has heard from no client, and sessions must not expire for that.
		s.expire(now, 2*period, !asleep && now.Sub(last) > longest+time.Second)
		last = now
		wait, leads := s.untilExpiry(now, 2*period)
		if asleep = !again && !leads; asleep {
			t.Stop()
			continue
		}
		if again {
			wait = period
		}
		t.Reset(min(max(wait, period), longest))
	}
}

// wakeSweep makes sweep run again, but not within a period after its last run.
func (s *Server) wakeSweep() {
	select {
	case s.sweepSoon <- struct{}{}:
	default: // it will run anyway
	}
}

// touch marks the session as active: its client has sent something.
func (c *conn) touch() {
	if !c.active.Load() && !c.active.Swap(true) {
		c.s.wakeSweep()
	}
}

// untilExpiry returns the time until the next session can expire, plus late. It returns false on a server that
// expires none, because it does not lead or has no sessions.
func (s *Server) untilExpiry(now time.Time, cutoff time.Duration) (time.Duration, bool) {
	s.clockMu.Lock()
	defer s.clockMu.Unlock()
	next, _ := s.clock.Next()
	return next.Add(cutoff).Sub(now), s.clock.Len() > 0 && s.leading
}

// sendTouches reports to the leader which clients were heard from. It returns true if a client waits for a
// reconfig: that one sends nothing meanwhile, and must be reported again.
func (s *Server) sendTouches(now time.Time) (again bool) {
	var msg []byte
	st := s.status.Load()
	for _, c := range s.clients() {
		waits := c.reconfigTerm.Load() != 0
		again = again || waits
		if id := c.sid.Load(); id != 0 && (c.active.Swap(false) || waits) {
			msg = binary.BigEndian.AppendUint64(msg, uint64(id))
		}
	}
	switch {
	case len(msg) == 0 || st.Leader == 0:
	case st.Leader == st.ID:
		s.touchAll(msg, now)
	default:
		// The next ping makes up for a lost report.
		_ = s.node.Send(st.Leader, msg)
	}
	return again
}

// Receive handles the report of another server; see sendTouches.
func (m *machine) Receive(_ uint64, msg []byte) { (*Server)(m).touchAll(msg, time.Now()) }

func (s *Server) touchAll(msg []byte, now time.Time) {
	s.clockMu.Lock()
	defer s.clockMu.Unlock()
	if !s.leading {
		return
	}
	for ; len(msg) >= 8; msg = msg[8:] {
		s.clock.Touch(int64(binary.BigEndian.Uint64(msg)), now)
	}
}

// expire proposes to close the sessions that timed out before the time late. The proposal names the
// connection of the session, so that it has no effect if the client has resumed the session on another connection.
func (s *Server) expire(now time.Time, cutoff time.Duration, slept bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	s.clockMu.Lock()
	var ids []int64
	switch {
	case !s.leading:
	case slept:
		s.clock.Reset()
		s.restartSessionTimeouts(now)
	default:
		ids = s.clock.Expired(now.Add(-cutoff))
	}
	s.clockMu.Unlock()
	for _, id := range ids {
		sess, ok := s.tree.Session(id)
		if !ok {
			continue
		}
		s.cfg.logf("session 0x%x expired after %v", uint64(id), timeout(sess))
		owner := binary.BigEndian.AppendUint64(nil, sess.Conn)
		if s.propose(&tree.Txn{Session: id, Op: wire.OpCloseSession, Body: owner}) != nil {
			return // lost the leadership; the next leader restarts all timeouts
		}
		s.stats.expired.Add(1)
	}
}
