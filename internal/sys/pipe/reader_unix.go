//go:build unix

package pipe

import "golang.org/x/sys/unix"

func readerIsGone(fd uintptr) bool {
	fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}} // macOS reports nothing unless an event is asked for
	n, err := unix.Poll(fds, 0)
	return err == nil && n > 0 && fds[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
}

func isBroken(error) bool { return false }
