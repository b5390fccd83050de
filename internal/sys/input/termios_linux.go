package input

import "golang.org/x/sys/unix"

// The requests of ioctl that read and change the settings of a terminal.
const (
	GetTermios = unix.TCGETS
	SetTermios = unix.TCSETS
)

// minimumRead is VMIN in raw mode. With 0 a read never blocks, even if another process has taken the key.
const minimumRead = 0
