package ptytest

import (
	"os"

	"github.com/creack/pty"
)

// ioctlUnreadBytes is FIONREAD, the ioctl that returns the number of unread bytes.
const ioctlUnreadBytes = 0x4004667f

// open returns both ends of a new terminal.
func open() (master, tty *os.File, err error) { return pty.Open() }
