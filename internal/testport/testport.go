// Package testport keeps the servers of tests away from each other's ports, and from ZooKeeper's usual one.
package testport

import (
	"net"
	"testing"
)

// HoldUsual occupies port 2181 until the test ends. Every named cluster prefers that port, so another
// test would take it while the cluster is down. All test programs hold the port together: if only
// the first did, it would become free in the middle of the others' tests.
func HoldUsual(t testing.TB) {
	t.Helper()
	config := net.ListenConfig{Control: setReusePort}
	l, err := config.Listen(t.Context(), "tcp", "127.0.0.1:2181")
	if err != nil {
		return // a server of the developer occupies it
	}
	t.Cleanup(func() { _ = l.Close() })
}
