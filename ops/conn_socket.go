package ops

import (
	"cmp"
	"context"
	"net"
)

// OpenSocket connects to a server, with TLS if secure is not nil. It opens no session: the caller speaks the protocol.
func OpenSocket(ctx context.Context, server string, secure *TLS) (net.Conn, error) {
	conn, err := dialTCP(ctx, server)
	if err != nil || secure == nil {
		return conn, err
	}
	secure = reloaderFor(secure, nil).read(nil).tls
	encrypted, err := secure.handshake(ctx, conn, server)
	if err != nil {
		_ = conn.Close()
		return nil, cmp.Or(secure.tlsError(ctx, server, err), err)
	}
	return encrypted, nil
}
