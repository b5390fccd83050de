package localcluster

import (
	"io"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// exitWithSupervisor arranges for a server to exit when the supervisor's exit closes its stdin. A server that
// does not read stdin gets a companion shell that kills the process group on EOF. The separate process group
// also covers a suspended server, because the kernel sends SIGHUP and SIGCONT to an orphaned group that
// contains a stopped process.
func exitWithSupervisor(cmd *exec.Cmd, readsInput bool) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if !readsInput {
		const watch = `exec 3<&0; (trap '' HUP; read -r _ <&3; kill -9 0) & exec "$@" 3<&-`
		cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh", "-c", watch, "sh", cmd.Path}, cmd.Args[1:]...)
	}
	return nil
}

// reservePort does nothing. macOS ignores connection attempts to a port that is bound but not listening, so
// clients of a dead server would hang instead of being refused.
func reservePort(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// isSuspended returns true: this system suspends a process before kill(2) returns.
func isSuspended(int) bool { return true }

// socketPeerUID returns the user ID of the process at the other end of the Unix socket fd.
func socketPeerUID(fd int) (int, error) {
	cred, err := unix.GetsockoptXucred(fd, unix.SOL_LOCAL, unix.LOCAL_PEERCRED)
	if err != nil {
		return 0, err
	}
	return int(cred.Uid), nil
}
