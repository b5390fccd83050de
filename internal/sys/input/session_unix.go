//go:build unix

package input

import (
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/procfs"
)

// SessionLeader returns the PID of the leader of this process's terminal session.
func SessionLeader() int {
	leader, _ := unix.Getsid(0) // cannot fail for the calling process
	return leader
}

// CanReadTerminal reports whether this process can read its controlling terminal without being suspended for good.
//
// A job of zooctl gets the terminal when it first reads, and none of the job's processes leads its process group.
// A program such as timeout(1) leads a new background group, which never gets the terminal.
func CanReadTerminal() bool {
	tty, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	defer tty.Close()
	foreground, err := unix.IoctlGetInt(int(tty.Fd()), unix.TIOCGPGRP)
	group, _ := unix.Getpgid(0) // cannot fail for the calling process
	return err == nil && (group == foreground || !slices.Contains(append(procfs.Ancestors(), os.Getpid()), group))
}
