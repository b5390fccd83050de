//go:build !unix

package testport

import "syscall"

// setReusePort does nothing where there is no such option.
func setReusePort(_, _ string, _ syscall.RawConn) error { return nil }
