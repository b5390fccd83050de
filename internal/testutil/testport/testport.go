// Package testport keeps test servers off each other's ports and off ZooKeeper's default port.
package testport

import (
	"context"
	"net"
	"testing"
)

// HoldDefaultPort occupies port 2181 until the test finishes. Every named cluster prefers that port, so one
// test could take it while another test's cluster is down. All test binaries share the port: if only the
// first held it, it would become free during the others' tests.
func HoldDefaultPort(t testing.TB) {
	t.Helper()
	l, err := holdShared(t.Context(), 2181)
	if err != nil {
		return // a developer's own server is using the port
	}
	t.Cleanup(func() { _ = l.Close() })
}

// ListenShared listens with SO_REUSEPORT. The macOS emulation in scripts/platforms needs that option to
// reproduce the overlapping binds that macOS allows.
func ListenShared(ctx context.Context, address string) (net.Listener, error) {
	return (&net.ListenConfig{Control: setReusePort}).Listen(ctx, "tcp4", address)
}
