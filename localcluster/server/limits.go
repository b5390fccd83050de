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

// limits tracks the request and connection counts that the server limits.
type limits struct {
	waiting atomic.Int64 // requests queued on all connections

	perAddr map[netip.Addr]int // connections per client address; guarded by connsMu
	warned  time.Time          // when a rejected connection was last logged
}

// warnEvery is the minimum interval between two log lines about refused connections.
const warnEvery = time.Second

// addrOf returns the client's IP address, or the zero address if nc is not a TCP connection.
func addrOf(nc net.Conn) netip.Addr {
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
	case s.cfg.MaxConns > 0 && s.limits.perAddr[addr] >= s.cfg.MaxConns:
		return "too many connections from " + addr.String()
	}
	return ""
}

// rejectConn closes a connection that would exceed a connection limit. As with Apache ZooKeeper, the client
// receives a TCP reset and no reply.
func (s *Server) reject(nc net.Conn, why string) {
	s.stats.rejected.Add(1)
	if now := time.Now(); now.Sub(s.limits.warned) >= warnEvery {
		s.limits.warned = now
		s.cfg.logf("refused a connection: %s", why)
	}
	if t, ok := nc.(*net.TCPConn); ok {
		_ = t.SetLinger(0) // on failure Close sends a FIN instead
	}
	_ = nc.Close()
}

// overRequestLimit reports whether the server has reached Config.MaxOutstanding. Connections that already
// have pending requests must then wait before adding more.
func (s *Server) overRequestLimit() bool {
	return s.limits.waiting.Load() >= int64(s.cfg.MaxOutstanding)
}
