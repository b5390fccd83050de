//go:build unix

// Package pipe finds out, without a write, that the reader of an output has gone.
package pipe

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// ReaderIsGone reports whether out is a pipe or socket that its reader has closed.
func ReaderIsGone(out io.Writer) bool {
	file, ok := out.(*os.File)
	if !ok {
		return false
	}
	raw, err := file.SyscallConn() // Fd would make the file block
	if err != nil {
		return false
	}
	gone := false
	err = raw.Control(func(fd uintptr) {
		fds := []unix.PollFd{{Fd: int32(fd)}}
		n, err := unix.Poll(fds, 0)
		gone = err == nil && n > 0 && fds[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
	})
	return err == nil && gone
}
