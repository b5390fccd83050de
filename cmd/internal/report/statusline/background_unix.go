//go:build linux || darwin

package statusline

import (
	"os"

	"golang.org/x/sys/unix"
)

// IsBackgroundJob reports whether another process group owns the terminal.
func IsBackgroundJob(terminal *os.File) bool {
	foreground, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP)
	return err == nil && foreground != unix.Getpgrp()
}
