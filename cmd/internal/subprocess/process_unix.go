//go:build unix

package subprocess

import (
	"os"
	"os/exec"
	"os/signal"
	"strconv"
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

// Detach lets go of the working folder and of the inherited descriptors above 2, in a process that works in the
// background. Its script may unmount the one, and wait for the readers of the others.
func Detach() {
	_ = os.Chdir("/") // after a failure it stays where it is
	last := 255       // the highest that shells choose, for a system that lists none
	if dir, err := os.Open("/dev/fd"); err == nil {
		names, _ := dir.Readdirnames(-1) // on macOS, os.ReadDir ends at the first kqueue, which has no stat
		_ = dir.Close()
		for _, name := range names {
			n, _ := strconv.Atoi(name)
			last = max(last, n)
		}
	}
	syscall.ForkLock.Lock() // on macOS a new socket becomes close-on-exec in a second step, under this lock
	defer syscall.ForkLock.Unlock()
	for n := 3; n <= last; n++ {
		if wasInherited(n) {
			_ = syscall.Close(n)
		}
	}
}
