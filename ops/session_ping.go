package ops

import (
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// pingLater sends a ping after each heartbeat interval, until the connection ends. A lease counts from
// answered requests, and the library's pings are too rare for that: an idle client would need many seconds to
// become a steady holder instead of one write. The first interval began with the connect request, elapsed ago.
func (s *zkTransport) pingLater(elapsed time.Duration) {
	interval := s.c.confirmed.Budget().Heartbeat() - elapsed
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return
	}
	s.pinger = time.AfterFunc(interval, func() {
		if s.isSilentTooLong() {
			s.closeWithError()
			return
		}
		_, _ = s.Write(wire.Frame(&wire.RequestHeader{Xid: wire.XidPing, Op: wire.OpPing})) // the reader notices a failure
		s.pingLater(0)
	})
}

// minSilence keeps sessions with a short timeout from leaving a server that is merely busy.
const minSilence = 5 * time.Second

// isSilentTooLong reports whether a session that only waits should change the server, which may be withholding its
// events. A pending request gets more time: the pings may be queued after it.
func (s *zkTransport) isSilentTooLong() bool {
	s.c.mu.Lock()
	idle := len(s.c.calls) == 0
	s.c.mu.Unlock()
	limit := max(s.c.confirmed.Budget().ReplyTimeout(), minSilence)
	s.mu.Lock()
	defer s.mu.Unlock()
	return idle && len(s.pings) > 1 && MonotonicNow()-s.pings[0] >= limit
}

// pingSent records the time of a ping before it is written.
func (s *zkTransport) pingSent() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pings = append(s.pings, MonotonicNow())
}

// pingAnswered records the answer to the oldest ping. All pings have the same xid.
func (s *zkTransport) pingAnswered() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.pings) > 0 {
		s.c.confirmed.Hear(s.pings[0])
		s.pings = s.pings[1:]
	}
}
