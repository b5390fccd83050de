package localcluster

import (
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// exitWithSupervisor makes the kernel kill a server, even a suspended one, when its supervisor exits. The
// signal is tied to the thread that started the server; see [processStarter].
func exitWithSupervisor(cmd *exec.Cmd, _ bool) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return nil
}

// isSuspended reports whether a child has stopped after suspend. It does not reap the child, since another
// goroutine waits for that.
func isSuspended(pid int) bool {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_PID, pid, &info, unix.WSTOPPED|unix.WNOHANG|unix.WNOWAIT, nil)
	return err == nil && info.Signo == int32(unix.SIGCHLD)
}

// socketPeerUID returns the user ID of the process at the other end of the Unix socket fd.
func socketPeerUID(fd int) (int, error) {
	cred, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return 0, err
	}
	return int(cred.Uid), nil
}
