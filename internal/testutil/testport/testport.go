// Package testport keeps the servers of tests away from each other's ports, and from ZooKeeper's usual one.
package testport

import (
	"context"
	"net"
	"testing"
)

// HoldUsual occupies port 2181 until the test ends. Every named cluster prefers that port, so another
// test would take it while the cluster is down. All test programs hold the port together: if only
// the first did, it would become free in the middle of the others' tests.
func HoldUsual(t testing.TB) {
	t.Helper()
	l, err := holdShared(t.Context(), 2181)
	if err != nil {
		return // a server of the developer occupies it
	}
	t.Cleanup(func() { _ = l.Close() })
}

// ListenShared listens with SO_REUSEPORT. Only beside such a socket can the stand-in for macOS bind as a Mac does.
func ListenShared(ctx context.Context, address string) (net.Listener, error) {
	return (&net.ListenConfig{Control: setReusePort}).Listen(ctx, "tcp4", address)
}
