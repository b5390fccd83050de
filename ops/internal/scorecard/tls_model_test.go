package scorecard

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// newServerTLS returns a configuration with a self-signed certificate. Its algorithms need little real CPU time.
func newServerTLS(t *testing.T) *tls.Config {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err, "generate the server's key")

	template := &x509.Certificate{NotAfter: time.Now().Add(forever)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err, "create the server's certificate")
	leaf, err := x509.ParseCertificate(der)
	require.NoError(t, err, "parse the server's certificate")

	return &tls.Config{
		Certificates:           []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private, Leaf: leaf}},
		SessionTicketsDisabled: true,
	}
}

// serveTLS runs a TLS handshake, and then serves the connection. The server pays half of the handshake's cost for
// the client's hello, even if the client has left by then. It pays the other half after the client has finished.
func (e *ensemble) serveTLS(conn net.Conn, server int, f fault) {
	defer conn.Close()
	e.locked(func() { e.handshakes++ })

	switch {
	case f.state == loading, f.state == frozen && f.until == forever:
		io.Copy(io.Discard, conn)
		return
	case f.state == frozen:
		time.Sleep(time.Until(e.began.Add(f.until)))
	case f.state == isolated:
		time.Sleep(time.Until(e.began.Add(e.stall)))
	}

	e.useCPU(server, e.tlsCost/2)
	time.Sleep(e.roundTrip)
	secure := tls.Server(conn, e.serverTLS)
	if secure.Handshake() != nil {
		return
	}

	frames := make(chan []byte, 16)
	go e.read(secure, frames)
	e.useCPU(server, e.tlsCost/2)

	if f.state == electing && time.Since(e.began) >= f.until {
		f.state = up // the election ended during the handshake
	}
	e.serve(abruptConn{secure}, frames, server, f)
}

// abruptConn closes a TLS connection without an alert, which would block on a pipe that the client is not reading.
type abruptConn struct{ *tls.Conn }

func (c abruptConn) Close() error { return c.NetConn().Close() }

// useCPU waits until the server's only core has done its earlier work, and then work of the given cost. Clients
// need no CPU time.
func (e *ensemble) useCPU(server int, cost time.Duration) {
	var wait time.Duration
	e.locked(func() {
		if !e.began.IsZero() {
			wait = max(time.Until(e.cpuBusyUntil[server]), 0) + cost
			e.cpuBusyUntil[server] = time.Now().Add(wait)
		}
	})
	time.Sleep(wait)
}
