package tcp

import (
	"errors"
	"syscall"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// Winsock error numbers. They match none of the constants in package syscall, and no other system uses them.
const (
	wsaAddrInUse   syscall.Errno = 10048
	wsaConnAborted syscall.Errno = 10053
	wsaConnReset   syscall.Errno = 10054
	wsaConnRefused syscall.Errno = 10061
)

var errRefused = errtext.New(wsaConnRefused, "%v", syscall.ECONNREFUSED)

// NormalizeErrno gives "connection refused" the same text on every system. Windows would use a localized
// sentence.
func NormalizeErrno(errno syscall.Errno) error {
	if errno == wsaConnRefused {
		return errRefused
	}
	return errno
}

// IsRefused reports whether err is a "connection refused" error.
func IsRefused(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, wsaConnRefused)
}

// IsReset reports whether err means that the peer closed the connection abruptly.
func IsReset(err error) bool {
	return errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, wsaConnReset) || errors.Is(err, wsaConnAborted)
}

// IsAddrInUse reports whether err is an "address already in use" error.
func IsAddrInUse(err error) bool {
	return errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, wsaAddrInUse)
}
