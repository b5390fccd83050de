//go:build unix

package shell

import (
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// stopTime is longer than the delivery of a signal to this process.
const stopTime = 100 * time.Millisecond

// Stop stops the program like Ctrl-Z, until its parent shell continues it. If there is no such shell, as in a
// container, it does nothing.
func Stop() {
	session, _ := unix.Getsid(0) // cannot fail for this process
	group, _ := unix.Getpgid(0)
	if session == group || signal.Ignored(syscall.SIGTSTP) { // a shell gives each job a group of its own
		return
	}
	// Go discards SIGTSTP for good once any part of the program has listened to it.
	_ = syscall.Kill(0, syscall.SIGSTOP) // cannot fail for the own group
	time.Sleep(stopTime)
}

// terminalSignals returns the signals for a resize and for Ctrl-Z.
func terminalSignals() []os.Signal {
	if signal.Ignored(syscall.SIGTSTP) {
		return []os.Signal{syscall.SIGWINCH}
	}
	return []os.Signal{syscall.SIGWINCH, syscall.SIGTSTP}
}

func isStopSignal(sig syscall.Signal) bool { return sig == syscall.SIGTSTP }
