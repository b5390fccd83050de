//go:build !unix

package testport

import "syscall"

// setReusePort does nothing, because this system has no SO_REUSEPORT.
func setReusePort(_, _ string, _ syscall.RawConn) error { return nil }
