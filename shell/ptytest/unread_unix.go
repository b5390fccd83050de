//go:build linux || darwin

package ptytest

import "golang.org/x/sys/unix"

// Unread returns the number of typed bytes that the program could read, and has not read yet.
func (k *Terminal) Unread() int {
	k.t.Helper()
	n, err := unix.IoctlGetInt(int(k.tty.Fd()), ioctlUnreadBytes)
	if err != nil {
		k.t.Fatal(err)
	}
	return n
}
