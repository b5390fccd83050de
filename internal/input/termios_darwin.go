package input

import "golang.org/x/sys/unix"

// The requests of ioctl that read and change the settings of a terminal.
const (
	GetTermios = unix.TIOCGETA
	SetTermios = unix.TIOCSETA
)
