//go:build linux || darwin

package shell

import (
	"syscall"
)

const (
	noFollow = syscall.O_NOFOLLOW
	noWait   = syscall.O_NONBLOCK // opening a pipe must not wait for its reader
)
