package proxy

import (
	"context"
	"net"
	"sync/atomic"
)

// upstream is the server behind one listener.
type upstream struct {
	address string

	// hangsUp is true while the server is unreachable or closes connections without replying. zooctl's client
	// then tries a TLS handshake to diagnose the failure, so the proxy must not report that handshake as a
	// user error.
	hangsUp atomic.Bool
}

func (u *upstream) dial(ctx context.Context, cfg *Config) (net.Conn, error) {
	conn, err := cfg.dial(ctx, u.address)
	if err != nil {
		u.hangsUp.Store(true)
	}
	return conn, err
}
