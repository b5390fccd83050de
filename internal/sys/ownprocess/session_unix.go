//go:build unix

package ownprocess

import "golang.org/x/sys/unix"

// Session returns the PID of the leader of this process's terminal session.
func Session() int {
	leader, _ := unix.Getsid(0) // cannot fail for the calling process
	return leader
}
