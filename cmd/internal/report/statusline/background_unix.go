//go:build linux || darwin

package statusline

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/sys/input"
)

// IsBackgroundJob reports whether another process group owns the terminal.
func IsBackgroundJob(terminal *os.File) bool {
	foreground, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP)
	return err == nil && foreground != unix.Getpgrp()
}

// wouldSuspend reports whether a write to the terminal would suspend this process, as it does in a background job
// after 'stty tostop'.
func wouldSuspend(terminal *os.File) bool {
	modes, err := unix.IoctlGetTermios(int(terminal.Fd()), input.GetTermios)
	return err == nil && modes.Lflag&unix.TOSTOP != 0 && IsBackgroundJob(terminal)
}
