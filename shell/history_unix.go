//go:build linux || darwin

package shell

import (
	"syscall"
)

const (
	noFollow = syscall.O_NOFOLLOW
	noWait   = syscall.O_NONBLOCK // so that opening a named pipe does not block
)
