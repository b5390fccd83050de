package proxy

import (
	"context"
	"net"
	"sync/atomic"
)

// upstream is the ZooKeeper server to which one of the proxy's listeners forwards connections.
type upstream struct {
	address string

	// isFailing is true while the server is unreachable or closes connections without replying. A zooctl
	// client then tries a TLS handshake to diagnose the failure. The proxy normally warns about TLS
	// handshakes, which it does not support, but the warning would be misleading in this case.
	isFailing atomic.Bool
}

func (u *upstream) dial(ctx context.Context, cfg *Config) (net.Conn, error) {
	conn, err := cfg.dial(ctx, u.address)
	if err != nil {
		u.isFailing.Store(true)
	}
	return conn, err
}
