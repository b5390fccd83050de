//go:build unix

package shell

import (
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// stopDelay allows time for SIGSTOP to be delivered before Stop returns.
const stopDelay = 100 * time.Millisecond

// Stop suspends the process group, like Ctrl-Z, until the parent shell resumes it. It does nothing without a
// job-control shell, as in a container.
func Stop() {
	session, _ := unix.Getsid(0) // cannot fail for this process
	group, _ := unix.Getpgid(0)
	// A job-control shell would have created a separate process group.
	if session == group || signal.Ignored(syscall.SIGTSTP) {
		return
	}
	// Use SIGSTOP, because the Go runtime permanently discards SIGTSTP once the program has subscribed to it.
	_ = syscall.Kill(0, syscall.SIGSTOP) // cannot fail for our own group
	time.Sleep(stopDelay)
}

// terminalSignals returns the signals for a resize and for Ctrl-Z.
func terminalSignals() []os.Signal {
	if signal.Ignored(syscall.SIGTSTP) {
		return []os.Signal{syscall.SIGWINCH}
	}
	return []os.Signal{syscall.SIGWINCH, syscall.SIGTSTP}
}

func isStopSignal(sig syscall.Signal) bool { return sig == syscall.SIGTSTP }
