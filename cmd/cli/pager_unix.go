//go:build linux || darwin

package cli

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

const hasJobControl = true

// isForegroundJob reports whether this process leads the terminal's foreground group. A command that
// was typed does, and one in a script does not.
func isForegroundJob(terminal io.Writer) bool {
	f, ok := terminal.(*os.File)
	if !ok {
		return false
	}
	group, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP)
	return err == nil && group == os.Getpid()
}
