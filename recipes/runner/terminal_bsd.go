//go:build unix && !linux

package runner

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// The ioctl requests that get and set terminal modes. setModes drains pending output first.
const (
	getModes = unix.TIOCGETA
	setModes = unix.TIOCSETAW
)

// isIgnored returns false: Go cannot report whether a job control signal was inherited as ignored.
func isIgnored(syscall.Signal) bool { return false }

// restoreDefault does nothing, so the signal stays ignored. Go has no API for restoring its default action.
func restoreDefault(syscall.Signal) {}

// stopSelf suspends this program, and returns when it is resumed.
func stopSelf() { _ = syscall.Kill(os.Getpid(), syscall.SIGSTOP) }

// callersWait returns true, because the answer needs Linux's /proc.
func callersWait() bool { return true }

// These functions do nothing because they need Linux's /proc.
func isStopped(int) bool            { return false }
func continueStopped(_, _ int)      {}
func hasDescendantIn(_, _ int) bool { return false }
