//go:build unix && !linux

package runner

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// The requests that read and set the modes of a terminal; the second drains
// its output first.
const (
	getModes = unix.TIOCGETA
	setModes = unix.TIOCSETAW
)

// isIgnored returns false: Go does not tell whether an inherited signal of job control is ignored.
func isIgnored(syscall.Signal) bool { return false }

// restoreDefault leaves the signal ignored: Go has no call for its default action.
func restoreDefault(syscall.Signal) {}

// stopSelf stops this program, and returns when it continues.
func stopSelf() { _ = syscall.Kill(os.Getpid(), syscall.SIGSTOP) }

// This system does not show the processes of a job.
func isStopped(int) bool                         { return false }
func continueStopped(_, _ int)                   {}
func stoppedWitnessForks(int) []watchdog.Process { return nil }
func hasDescendantIn(_, _ int) bool              { return false }
