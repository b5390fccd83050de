package ops

import (
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// schedulePing sends a ping every heartbeat interval until the connection is closed. elapsed is the part of
// the first interval that has already passed since the connect request.
//
// The bound on the session's expiry (see [Conn.Elapsed]) is computed from answered requests, and
// go-zookeeper's pings are too infrequent to keep it tight. Without the extra pings, an idle client would
// need many seconds, rather than a single write, before [Conn.Steady] became true.
func (s *zkTransport) schedulePing(elapsed time.Duration) {
	interval := s.c.expiry.Budget().HeartbeatInterval() - elapsed
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	s.pingTimer = time.AfterFunc(interval, func() {
		if s.pingTimedOut() {
			s.disconnect()
			return
		}
		_, _ = s.Write(wire.Frame(&wire.RequestHeader{Xid: wire.XidPing, Op: wire.OpPing})) // the reader notices a failure
		s.schedulePing(0)
	})
}

// minPingTimeout is the minimum wait for a ping reply before switching servers. It keeps sessions with a
// short timeout from leaving a server that is merely busy.
const minPingTimeout = 5 * time.Second

// pingTimedOut reports whether an idle session should switch servers because its pings go unanswered, so
// it may be missing watch events. It returns false while a request is pending, since the pings may be queued
// behind that request.
func (s *zkTransport) pingTimedOut() bool {
	s.c.mu.Lock()
	idle := len(s.c.pendingCalls) == 0
	s.c.mu.Unlock()
	limit := max(s.c.expiry.Budget().ReplyTimeout(), minPingTimeout)
	s.mu.Lock()
	defer s.mu.Unlock()
	return idle && len(s.unansweredPings) > 1 && MonotonicNow()-s.unansweredPings[0] >= limit
}

// pingSent records the time of a ping before it is written.
func (s *zkTransport) pingSent() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unansweredPings = append(s.unansweredPings, MonotonicNow())
}

// pingAnswered records the answer to the oldest ping. All pings have the same xid.
func (s *zkTransport) pingAnswered() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.unansweredPings) > 0 {
		s.c.expiry.RecordReply(s.unansweredPings[0])
		s.unansweredPings = s.unansweredPings[1:]
	}
}
