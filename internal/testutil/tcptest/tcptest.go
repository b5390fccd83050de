// Package tcptest runs TCP servers and forwarders for tests.
package tcptest

import (
	"io"
	"net"
	"testing"
)

// Serve accepts connections until the test finishes, and returns the address of l. It calls handle in a new
// goroutine for each connection, and closes the connection when handle returns.
func Serve(t testing.TB, l net.Listener, handle func(net.Conn)) string {
	t.Cleanup(func() { _ = l.Close() })
	go func() { // exits when l is closed
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				defer c.Close()
				handle(c)
			}()
		}
	}()
	return l.Addr().String()
}

// Forward calls [Join] with the first address that accepts a connection, if any.
func Forward(client net.Conn, addresses ...string) {
	for _, address := range addresses {
		if server, err := net.Dial("tcp", address); err == nil {
			Join(client, server)
			return
		}
	}
}

// Join copies data in both directions until either side disconnects. It closes both connections.
func Join(client, server net.Conn) {
	defer client.Close()
	go func() { // exits when client is closed
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	_, _ = io.Copy(client, server)
}
