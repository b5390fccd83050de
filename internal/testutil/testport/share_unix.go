//go:build unix

package testport

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

func setReusePort(_, _ string, c syscall.RawConn) error {
	var refused error
	err := c.Control(func(fd uintptr) { refused = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) })
	return errors.Join(err, refused)
}
