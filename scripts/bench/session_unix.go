//go:build unix

package main

import "syscall"

// newSessionProcAttr detaches a command from the benchmark's terminal. If onTerminal is set, the command's stdin
// becomes its controlling terminal.
func newSessionProcAttr(onTerminal bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true, Setctty: onTerminal}
}
