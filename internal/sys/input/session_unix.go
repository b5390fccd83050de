//go:build unix

package input

import "golang.org/x/sys/unix"

// SessionLeader returns the PID of the leader of this process's terminal session.
func SessionLeader() int {
	leader, _ := unix.Getsid(0) // cannot fail for the calling process
	return leader
}
