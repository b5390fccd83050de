// Package testport keeps test servers off each other's ports and off ZooKeeper's default port.
package testport

import (
	"context"
	"net"
	"testing"
)

// HoldDefaultPort occupies port 2181 until the test finishes. Named local clusters use that port if it is
// free, so one test's cluster could otherwise take it while another test's cluster is restarting. Every test
// binary binds the port in shared mode, so that it stays occupied until the last of them is done.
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
