package server

import (
	"time"

	"github.com/zooctl/zooctl/localcluster/server/consensus"
	"github.com/zooctl/zooctl/ops/wire"
)

// readOnlyDelay is the minimum time without a quorum after which a server becomes read-only. It is that of Apache
// ZooKeeper.
const readOnlyDelay = 2 * time.Second

// modeReadOnly is the role of a read-only server in four-letter words.
const modeReadOnly = "read-only"

// noteLeaderless stores the time since when the server has had no leader. Calls come one at a time.
func (s *Server) noteLeaderless(st *consensus.Status, now time.Time) {
	switch {
	case st.Leader != 0:
		s.leaderlessSince.Store(0)
	case st.NoLeader:
		s.leaderlessSince.CompareAndSwap(0, now.UnixNano())
	}
}

// readsOnly reports whether the server is read-only: it has had no leader for readOnlyDelay, and the configuration
// permits it.
func (s *Server) readsOnly() bool {
	since := s.leaderlessSince.Load()
	return s.cfg.ReadOnly && since != 0 && time.Since(time.Unix(0, since)) >= max(readOnlyDelay, s.cfg.TickTime)
}

// servesData reports whether the server answers questions about its data.
func (s *Server) servesData() bool { return s.serving() || s.readsOnly() }

// dismissReaders closes the connections of read-only sessions when there is a leader again, so that their clients
// connect to a server that accepts writes. The new status is already stored, so no such connection is added
// meanwhile.
func (s *Server) dismissReaders() {
	for _, c := range s.clients() {
		if c.readOnly.Load() {
			c.closeNow()
		}
	}
}

// greetReader opens a read-only session. It is known to this server alone and ends with its connection. Only a
// client that accepts read-only mode gets one. A client with a session of the ensemble must find another server,
// since that session may still be alive there. The result says whether the connection continues.
func (c *conn) greetReader(frame []byte) bool {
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
		r.SessionID, r.Timeout = c.s.sessions.Add(1), c.s.negotiate(req.Timeout)
		c.sid.Store(r.SessionID)
		c.timeout.Store(r.Timeout)
	} else {
		c.out.closeAfterLast() // of another read-only server, or expired
	}
	// dismissReaders either sees this connection as read-only, or its new status is seen here.
	c.readOnly.Store(true)
	if !c.s.readsOnly() {
		return false
	}
	b := c.out.lock()
	start := len(b)
	c.out.unlock(wire.PutLength(r.Append(append(b, 0, 0, 0, 0)), start))
	c.countSent()
	return r.SessionID != 0
}

// awaitReader waits for a request on a read-only session, at most its timeout.
func (c *conn) awaitReader() {
	if c.readOnly.Load() {
		_ = c.nc.SetReadDeadline(time.Now().Add(time.Duration(c.timeout.Load()) * time.Millisecond))
	}
}

// refuseWrite answers a request that needs the leader. closeSession does not: only this server knows the session.
func (c *conn) refuseWrite(h wire.RequestHeader, now time.Time) bool {
	c.s.mu.RLock()
	zxid := c.s.tree.LastZxid()
	c.s.mu.RUnlock()
	code := wire.CodeNotReadOnly
	if h.Op == wire.OpCloseSession {
		code = wire.CodeOK
	}
	c.reply(wire.ReplyHeader{Xid: h.Xid, Zxid: zxid, Err: code}, nil)
	c.noteDirect(h, now)
	if h.Op == wire.OpCloseSession {
		c.out.closeAfterLast()
		return false
	}
	return c.out.waitBelow(maxUnsent)
}
