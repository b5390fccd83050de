package input

import "golang.org/x/sys/unix"

// The ioctl requests that get and set terminal attributes.
const (
	GetTermios = unix.TCGETS
	SetTermios = unix.TCSETS
)

// minimumRead is VMIN in raw mode. With 0 a read never blocks, even if another process has taken the key.
const minimumRead = 0
