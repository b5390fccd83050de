package server

import (
	"context"
	"net"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/tcp"

	"github.com/zooctl/zooctl/internal/wire"
)

// clientListener returns the listener for clients without TLS, or nil.
func (s *Server) clientListener() net.Listener {
	s.connsMu.Lock()
	defer s.connsMu.Unlock()
	return s.plaintextListener
}

// clientAddress returns the plaintext client address, or the TLS address if there is no plaintext port.
func (s *Server) clientAddress() string {
	if l := s.clientListener(); l != nil {
		return l.Addr().String()
	}
	return s.cfg.Secure.Addr().String()
}

// moveClientPort switches to the client port that a reconfig has assigned to this server. Existing
// connections stay open. A reconfig that predates this server's start is ignored, because the startup
// configuration is newer.
func (s *Server) moveClientPort(members []Peer, stat *wire.Stat) {
	if stat.Mtime < s.startedAt.UnixMilli() {
		return
	}
	for _, p := range members {
		if p.ID == s.cfg.ID {
			plaintext, secure, _ := strings.Cut(p.Client, ";")
			s.rebindClientListener(plaintext)
			s.logUnappliedTLSAddress(plaintext, secure)
		}
	}
}

// logUnappliedTLSAddress logs how the server's ports differ from a reconfigured member that has a TLS address. The
// reconfig cannot be refused instead, because existing logs may contain it, and their replay must not change.
func (s *Server) logUnappliedTLSAddress(plaintext, secure string) {
	if secure == "" {
		return
	}

	if !listensOn(s.cfg.Secure, secure) {
		s.cfg.logf("a reconfig does not apply the TLS address %s: set it in zoo.cfg and restart this server", secure)
	}
	if l := s.clientListener(); l != nil && plaintext == "" {
		s.cfg.logf("still serving clients without TLS at %s: remove that port from zoo.cfg and restart this server", l.Addr())
	}
}

// listensOn reports whether l, which may be nil, listens on addr. For a host name or the wildcard address, it compares
// only the port.
func listensOn(l net.Listener, addr string) bool {
	if l == nil {
		return false
	}

	// A malformed address has no port, and so does not match.
	wantHost, wantPort, _ := net.SplitHostPort(addr)
	host, port, _ := net.SplitHostPort(l.Addr().String())

	ip := net.ParseIP(wantHost)
	return port == wantPort && (ip == nil || ip.IsUnspecified() || ip.Equal(net.ParseIP(host)))
}

// rebindClientListener moves the plaintext client listener to addr. On failure it keeps the old listener.
func (s *Server) rebindClientListener(addr string) {
	old := s.clientListener()
	if old == nil {
		return // a reconfig must not open a plaintext port on a TLS-only server
	}

	oldAddr, ok := old.Addr().(*net.TCPAddr)
	host, port, err := net.SplitHostPort(addr)
	if err != nil || !ok {
		return // the member has no client address
	}

	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		host = oldAddr.IP.String() // keep the current interface instead of listening on all
	}
	addr = net.JoinHostPort(host, port)
	if addr == oldAddr.String() {
		return
	}

	l, err := tcp.Listen(context.Background(), "tcp", addr)
	if err != nil {
		s.cfg.logf("still serving clients at %s: cannot listen on the reconfigured address %s: %v", oldAddr, addr, err)
		return
	}

	s.connsMu.Lock()
	defer s.connsMu.Unlock()
	if s.stopped {
		_ = l.Close() // no client has connected
		return
	}

	s.plaintextListener = l
	s.wg.Go(func() { s.accept(l) }) // returns when l is closed
	_ = old.Close()                 // stops the old accept loop
	s.cfg.logf("listening for clients on %s", l.Addr())
}
