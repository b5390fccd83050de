package localcluster

import (
	"os/exec"

	"golang.org/x/sys/unix"
)

// killWithParent has no effect on this system. An embedded server ends when its input ends. A Java server stays if its
// supervisor is killed with SIGKILL.
func killWithParent(*exec.Cmd) {}

// isSuspended returns true: this system reports a stopped child only by reaping any child.
func isSuspended(int) bool { return true }

func socketUser(fd int) (int, error) {
	cred, err := unix.GetsockoptXucred(fd, unix.SOL_LOCAL, unix.LOCAL_PEERCRED)
	if err != nil {
		return 0, err
	}
	return int(cred.Uid), nil
}
