//go:build unix

package child

import (
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// signalOwnGroup sends s to the other processes of this program's group.
func signalOwnGroup(s syscall.Signal) {
	signal.Ignore(s)
	_ = syscall.Kill(0, s) // the group exists
}

// inNewSession starts a process in a new Unix session, so that it survives a hangup of the terminal.
func inNewSession(run *exec.Cmd) { run.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// wasInherited reports whether file descriptor n was open at the start. Descriptors that this program opens,
// such as sockets, are close-on-exec.
func wasInherited(n int) bool {
	flags, err := unix.FcntlInt(uintptr(n), unix.F_GETFD, 0)
	return err == nil && flags&unix.FD_CLOEXEC == 0
}
