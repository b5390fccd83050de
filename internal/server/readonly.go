package server

import (
	"time"

	"github.com/zooctl/zooctl/internal/server/consensus"
	"github.com/zooctl/zooctl/internal/wire"
)

// readOnlyDelay is the minimum time without a quorum before a server becomes read-only, as in Apache
// ZooKeeper.
const readOnlyDelay = 2 * time.Second

// modeReadOnly is the role of a read-only server in four-letter words.
const modeReadOnly = "read-only"

// recordLeaderless records when the server gave up waiting for a leader, which starts the countdown to
// read-only mode. It is never called concurrently.
func (s *Server) recordLeaderless(st *consensus.Status, now time.Time) {
	switch {
	case st.Leader != 0:
		s.leaderlessSince.Store(0)
	case st.NoLeader:
		s.leaderlessSince.CompareAndSwap(0, now.UnixNano())
	}
}

// isReadOnly reports whether the server is in read-only mode. The mode must be enabled, and the server must
// have had no leader for readOnlyDelay or one tick, whichever is longer.
func (s *Server) isReadOnly() bool {
	since := s.leaderlessSince.Load()
	return s.cfg.ReadOnly && since != 0 && time.Since(time.Unix(0, since)) >= max(readOnlyDelay, s.cfg.TickTime)
}

// canServeReads reports whether the server can answer reads, either normally or in read-only mode.
func (s *Server) canServeReads() bool { return s.hasLeader() || s.isReadOnly() }

// closeReadOnlySessions disconnects read-only clients once there is a leader again, so that they reconnect
// with write access. The caller has already stored the new status, so no new read-only session can be opened
// concurrently.
func (s *Server) closeReadOnlySessions() {
	for _, c := range s.clients() {
		if c.readOnly.Load() {
			c.closeNow()
		}
	}
}

// handshakeReadOnly opens a read-only session for a client that accepts read-only mode. The session is local
// to this server and lasts as long as the connection. A client that has a replicated session is disconnected
// and must try another server, where that session may still be alive. The result reports whether to keep the
// connection open.
func (c *conn) handshakeReadOnly(frame []byte) bool {
	var req wire.ConnectRequest
	d := wire.NewDecoder(frame)
	req.Decode(&d)
	if d.Err() != nil || !req.ReadOnly {
		return false
	}
	c.countReceived(len(frame))
	c.s.stats.connects.Add(1)

	c.s.mu.RLock()
	last := c.s.tree.LastZxid()
	_, global := c.s.tree.Session(req.SessionID)
	c.s.mu.RUnlock()
	if global || req.LastZxidSeen > last {
		return false
	}

	r := wire.ConnectResponse{Password: make([]byte, wire.PasswordLen), HasReadOnly: true, ReadOnly: true}
	if req.SessionID == 0 {
		r.SessionID, r.Timeout = c.s.lastSessionID.Add(1), c.s.negotiateTimeout(req.Timeout)
		c.sessionID.Store(r.SessionID)
		c.timeout.Store(r.Timeout)
	} else {
		c.out.closeGracefully() // the session has expired or belongs to another read-only server
	}

	// Set the flag before rechecking the status. If a leader is elected concurrently, either
	// closeReadOnlySessions sees the flag or this check sees the new status.
	c.readOnly.Store(true)
	if !c.s.isReadOnly() {
		return false
	}
	b := c.out.lock()

	start := len(b)
	c.out.unlock(wire.PutLength(r.Append(append(b, 0, 0, 0, 0)), start))
	c.countSent()
	return r.SessionID != 0
}

// setReadOnlyDeadline enforces the timeout of a read-only session through the read deadline.
func (c *conn) setReadOnlyDeadline() {
	if c.readOnly.Load() {
		_ = c.nc.SetReadDeadline(time.Now().Add(time.Duration(c.timeout.Load()) * time.Millisecond))
	}
}

// rejectWrite fails a write on a read-only session with NotReadOnly. The exception is closeSession, which
// succeeds because the session is local.
func (c *conn) rejectWrite(h wire.RequestHeader, now time.Time) bool {
	c.s.mu.RLock()
	zxid := c.s.tree.LastZxid()
	c.s.mu.RUnlock()

	code := wire.CodeNotReadOnly
	if h.Op == wire.OpCloseSession {
		code = wire.CodeOK
	}
	c.reply(wire.ReplyHeader{Xid: h.Xid, Zxid: zxid, Err: code}, nil)
	c.recordDirect(h, now)

	if h.Op == wire.OpCloseSession {
		c.out.closeGracefully()
		return false
	}
	return c.out.waitBelow(maxUnsentBytes)
}
