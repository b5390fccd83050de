//go:build linux || darwin

package ptytest

import "golang.org/x/sys/unix"

// Unread returns the number of typed bytes that the program could read, and has not read yet.
func (tm *Terminal) Unread() int {
	tm.t.Helper()
	n, err := unix.IoctlGetInt(int(tm.tty.Fd()), ioctlUnreadBytes)
	if err != nil {
		tm.t.Fatal(err)
	}
	return n
}
