//go:build unix && !linux

package runner

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// The requests that read and set the modes of a terminal; the second drains
// its output first.
const (
	getModes = unix.TIOCGETA
	setModes = unix.TIOCSETAW
)

// ignoredAmong returns none: Go does not tell whether an inherited signal of job control is ignored.
func ignoredAmong(...syscall.Signal) []os.Signal { return nil }
