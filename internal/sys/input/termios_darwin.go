package input

import "golang.org/x/sys/unix"

// The requests of ioctl that read and change the settings of a terminal.
const (
	GetTermios = unix.TIOCGETA
	SetTermios = unix.TIOCSETA
)

// minimumRead is VMIN in raw mode. It is 1 because [pollInput] tells a hangup only by a read of nothing.
const minimumRead = 1
