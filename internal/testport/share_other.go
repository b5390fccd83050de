//go:build !unix

package testport

import "syscall"

// share does nothing where there are no local clusters.
func share(_, _ string, _ syscall.RawConn) error { return nil }
