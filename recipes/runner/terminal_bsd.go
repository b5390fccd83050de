//go:build unix && !linux

package runner

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// The requests that read and set the modes of a terminal; the second drains
// its output first.
const (
	getModes = unix.TIOCGETA
	setModes = unix.TIOCSETAW
)

// ignoredAmong returns none: Go does not tell whether an inherited signal of job control is ignored.
func ignoredAmong(...syscall.Signal) []os.Signal { return nil }

// stopSelf stops this program, and returns when it continues.
func stopSelf() { _ = syscall.Kill(os.Getpid(), syscall.SIGSTOP) }

// isStopped trusts the report that has just come.
func isStopped(int) bool { return true }

// stuckInVfork returns false: this system does not show what a process waits for.
func stuckInVfork(int) bool { return false }
