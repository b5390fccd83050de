package input

import "golang.org/x/sys/unix"

// The ioctl requests that get and set terminal attributes.
const (
	GetTermios = unix.TIOCGETA
	SetTermios = unix.TIOCSETA
)

// minimumRead is VMIN in raw mode. It is 1 so that a zero-byte read means a hangup, which [pollInput] cannot
// detect on macOS.
const minimumRead = 1

// rejectTruncatedLine returns nil, because a full terminal buffer on macOS also drops the newline.
func rejectTruncatedLine(int) error { return nil }
