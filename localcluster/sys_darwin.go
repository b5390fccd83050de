package localcluster

import (
	"io"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// endWithSupervisor makes a server end when its input does. A server that does not read its input gets a shell
// beside it that does. The group of its own is for a suspended server: the kernel sends SIGHUP and SIGCONT to a
// group that has a stopped process and loses its parent.
func endWithSupervisor(cmd *exec.Cmd, readsInput bool) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if !readsInput {
		const watch = `exec 3<&0; (trap '' HUP; read -r _ <&3; kill -9 0) & exec "$@" 3<&-`
		cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh", "-c", watch, "sh", cmd.Path}, cmd.Args[1:]...)
	}
	return nil
}

// reservePort reserves nothing. macOS does not answer at a port that is bound and does not listen, so clients
// would wait for a dead server, where they should be refused.
func reservePort(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// isSuspended returns true: this system suspends a process before kill(2) returns.
func isSuspended(int) bool { return true }

func socketUser(fd int) (int, error) {
	cred, err := unix.GetsockoptXucred(fd, unix.SOL_LOCAL, unix.LOCAL_PEERCRED)
	if err != nil {
		return 0, err
	}
	return int(cred.Uid), nil
}
