//go:build linux || darwin

package shell

import (
	"syscall"
)

const (
	openNoFollow = syscall.O_NOFOLLOW
	openNonBlock = syscall.O_NONBLOCK // so that opening a named pipe does not block
)
