//go:build !linux

package ptyproc

import (
	"os"
	"os/exec"

	"github.com/creack/pty"
)

// Open returns both ends of a new pseudo-terminal.
func Open() (master, tty *os.File, err error) { return pty.Open() }

// Start runs cmd on a new controlling terminal, and returns the terminal's master.
func Start(cmd *exec.Cmd, rows, columns uint16) (*os.File, error) {
	return pty.StartWithSize(cmd, &pty.Winsize{Rows: rows, Cols: columns})
}
