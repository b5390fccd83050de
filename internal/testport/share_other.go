//go:build !unix

package testport

import "syscall"

// setReusePort does nothing where there are no local clusters.
func setReusePort(_, _ string, _ syscall.RawConn) error { return nil }
