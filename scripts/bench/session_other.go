//go:build !unix

package main

import "syscall"

// newSessionProcAttr returns nil, because only Unix has process sessions and controlling terminals.
func newSession(bool) *syscall.SysProcAttr { return nil }
