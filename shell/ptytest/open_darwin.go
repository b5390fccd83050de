package ptytest

import (
	"os"

	"github.com/creack/pty"
)

// open returns both ends of a new terminal.
func open() (master, tty *os.File, err error) { return pty.Open() }
