//go:build linux || darwin

package pager

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

const hasJobControl = true

// IsForegroundJob reports whether this process leads the terminal's foreground group. A command that
// was typed does, and one in a script does not.
func IsForegroundJob(terminal io.Writer) bool {
	f, ok := terminal.(*os.File)
	if !ok {
		return false
	}
	group, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP)
	return err == nil && group == os.Getpid()
}
