//go:build !unix

package main

import "syscall"

// newSessionProcAttr returns nil, because only Unix has process sessions and controlling terminals.
func newSessionProcAttr(bool) *syscall.SysProcAttr { return nil }
