package server

import (
	"context"
	"net"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/tcp"

	"github.com/zooctl/zooctl/ops/wire"
)

// clientListener returns the listener for clients without TLS, or nil.
func (s *Server) clientListener() net.Listener {
	s.connsMu.Lock()
	defer s.connsMu.Unlock()
	return s.client
}

// clientAddress returns the address for clients: the one without TLS, if there is one.
func (s *Server) clientAddress() string {
	if l := s.clientListener(); l != nil {
		return l.Addr().String()
	}
	return s.cfg.Secure.Addr().String()
}

// moveClients opens the client port that a reconfig has given to this server, and closes the old one. Connected
// clients stay. A reconfig from before the start of this server is ignored, since the configuration of the start
// is newer.
func (s *Server) moveClients(members []Peer, stat *wire.Stat) {
	if stat.Mtime < s.started.UnixMilli() {
		return
	}
	for _, p := range members {
		if p.ID == s.cfg.ID {
			addr, _, _ := strings.Cut(p.Client, ";")
			s.listenAt(addr)
		}
	}
}

func (s *Server) listenAt(addr string) {
	old := s.clientListener()
	if old == nil {
		return // a reconfig opens no port without TLS on a server that has none
	}
	was, ok := old.Addr().(*net.TCPAddr)
	host, port, err := net.SplitHostPort(addr)
	if err != nil || !ok {
		return // the member has no client address
	}
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		host = was.IP.String() // the same interface as before, not all of them
	}
	addr = net.JoinHostPort(host, port)
	if addr == was.String() {
		return
	}
	l, err := tcp.Listen(context.Background(), "tcp", addr)
	if err != nil {
		s.cfg.logf("clients continue at %s, not at %s as the reconfig says: %v", was, addr, err)
		return
	}
	s.connsMu.Lock()
	defer s.connsMu.Unlock()
	if s.stopped {
		_ = l.Close() // no client has connected
		return
	}
	s.client = l
	s.wg.Go(func() { s.accept(l) }) // ends with the listener
	_ = old.Close()                 // accept ends
	s.cfg.logf("listening for clients on %s", l.Addr())
}
