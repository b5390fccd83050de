//go:build unix

package subprocess

import (
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/sentinel"
)

// signalOwnGroup sends the keyboard signal s to the other processes of this program's group.
func signalOwnGroup(s syscall.Signal) {
	signal.Ignore(s)
	sentinel.RelayKeyboardSignal(s)
}

// setNewSession makes the command start in a new Unix session, so that it survives a terminal hangup.
func setNewSession(run *exec.Cmd) { run.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// wasInherited reports whether file descriptor n was open at the start. Descriptors that this program opens,
// such as sockets, are close-on-exec.
func wasInherited(n int) bool {
	flags, err := unix.FcntlInt(uintptr(n), unix.F_GETFD, 0)
	return err == nil && flags&unix.FD_CLOEXEC == 0
}

// Detach makes a background process leave its working directory and close its inherited descriptors above 2.
// The calling script may want to unmount the directory, or wait for EOF on a pipe.
func Detach() {
	_ = os.Chdir("/") // best effort

	last := 255 // the highest descriptor that shells use, in case /dev/fd lists none
	if dir, err := os.Open("/dev/fd"); err == nil {
		// os.ReadDir is unsuitable: on macOS it stops at the first kqueue descriptor, because stat fails on it.
		names, _ := dir.Readdirnames(-1)
		_ = dir.Close()
		for _, name := range names {
			n, _ := strconv.Atoi(name)
			last = max(last, n)
		}
	}

	syscall.ForkLock.Lock() // on macOS, a new socket looks inherited until Go sets close-on-exec under this lock
	defer syscall.ForkLock.Unlock()
	for n := 3; n <= last; n++ {
		if wasInherited(n) {
			_ = syscall.Close(n)
		}
	}
}
