//go:build linux || darwin

package pager

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

const hasJobControl = true

// IsForegroundJob reports whether this process leads the terminal's foreground process group. That is true
// for a command typed at an interactive shell, but not for one in a script.
func IsForegroundJob(terminal io.Writer) bool {
	f, ok := terminal.(*os.File)
	if !ok {
		return false
	}
	group, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP)
	return err == nil && group == os.Getpid()
}
