package server

import (
	"net"
	"net/netip"
	"sync/atomic"
	"time"
)

// DefaultMaxOutstanding is the default limit of requests that wait for the log, as in Apache ZooKeeper. Beyond it,
// clients have to wait.
const DefaultMaxOutstanding = 1000

// limits counts what clients use, in total and per address.
type limits struct {
	waiting atomic.Int64 // requests in the queues of connections

	perAddr map[netip.Addr]int // connections; under connsMu
	warned  time.Time          // last log line about a refused connection; owned by the accepting goroutine
}

// warnEvery is the minimum interval between two log lines about refused connections.
const warnEvery = time.Second

// addrOf returns the address for which a connection counts, or the zero address.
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

// reject closes a connection beyond the limit. Like Apache ZooKeeper it sends nothing, so the client gets a reset.
func (s *Server) reject(nc net.Conn, why string) {
	s.stats.rejected.Add(1)
	if now := time.Now(); now.Sub(s.limits.warned) >= warnEvery {
		s.limits.warned = now
		s.cfg.logf("refused a connection: %s", why)
	}
	if t, ok := nc.(*net.TCPConn); ok {
		_ = t.SetLinger(0) // on failure Close sends a FIN instead
	}
	_ = nc.Close() // the client is told nothing
}

// overRequestLimit reports whether a connection with pending requests must wait before it adds another.
func (s *Server) overRequestLimit() bool {
	return s.limits.waiting.Load() >= int64(s.cfg.MaxOutstanding)
}
