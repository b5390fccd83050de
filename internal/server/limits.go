package server

import (
	"net"
	"net/netip"
	"sync/atomic"
	"time"
)

// DefaultMaxOutstanding is the default limit on requests waiting for a commit, as in Apache ZooKeeper.
// Clients are throttled beyond it.
const DefaultMaxOutstanding = 1000

// limitCounters tracks the request and connection counts that the server limits.
type limitCounters struct {
	queuedRequests atomic.Int64 // requests queued on all connections

	connsPerAddr     map[netip.Addr]int        // connections per client address; guarded by connsMu
	lastRejectionLog atomic.Pointer[time.Time] // when a rejected connection was last logged
}

// rejectionLogInterval is the minimum interval between two log lines about refused connections.
const rejectionLogInterval = time.Second

// shouldLogRejection returns true at most once per rejectionLogInterval. The plaintext and TLS accept loops
// call it concurrently.
func (l *limitCounters) shouldLogRejection() bool {
	last := l.lastRejectionLog.Load()
	if last != nil && time.Since(*last) < rejectionLogInterval {
		return false
	}
	return l.lastRejectionLog.CompareAndSwap(last, new(time.Now()))
}

// remoteIP returns the client's IP address, or the zero address if nc is not a TCP connection.
func remoteIP(nc net.Conn) netip.Addr {
	if a, ok := nc.RemoteAddr().(*net.TCPAddr); ok {
		return a.AddrPort().Addr().Unmap()
	}
	return netip.Addr{}
}

// refusalReason returns the reason why another connection from addr is refused, or "". The caller holds connsMu.
func (s *Server) refusalReason(addr netip.Addr) string {
	switch {
	case s.cfg.MaxTotal > 0 && len(s.conns) >= s.cfg.MaxTotal:
		return "too many connections"
	case s.cfg.MaxConns > 0 && s.limits.connsPerAddr[addr] >= s.cfg.MaxConns:
		return "too many connections from " + addr.String()
	}
	return ""
}

// rejectConn closes a connection that would exceed a connection limit. As with Apache ZooKeeper, the client
// receives a TCP reset and no reply.
func (s *Server) rejectConn(nc net.Conn, reason string) {
	s.stats.rejected.Add(1)
	if s.limits.shouldLogRejection() {
		s.cfg.logf("refused a connection: %s", reason)
	}
	if t, ok := nc.(*net.TCPConn); ok {
		_ = t.SetLinger(0) // on failure Close sends a FIN instead
	}
	_ = nc.Close()
}

// overRequestLimit reports whether the server has reached Config.MaxOutstanding. Connections that already
// have pending requests must then wait before adding more.
func (s *Server) overRequestLimit() bool {
	return s.limits.queuedRequests.Load() >= int64(s.cfg.MaxOutstanding)
}
