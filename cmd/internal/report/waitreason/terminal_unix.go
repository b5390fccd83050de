//go:build linux || darwin

package waitreason

import (
	"os"

	"golang.org/x/sys/unix"
)

func isBackgroundJob(terminal *os.File) bool {
	foreground, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP)
	return err == nil && foreground != unix.Getpgrp()
}
