package input

import (
	"time"

	"golang.org/x/sys/unix"
)

// selectLimit is FD_SETSIZE: select(2) supports only descriptors below this number.
const selectLimit = 1024

// pollInput waits until one of fds is readable, indefinitely if milliseconds is negative. It prefers
// select(2), because poll(2) on macOS rejects /dev/tty and misses EOF on a named pipe.
func pollInput(fds []unix.PollFd, milliseconds int) (int, error) {
	var readable unix.FdSet
	highest := 0
	for _, fd := range fds {
		highest = max(highest, int(fd.Fd))
		if highest >= selectLimit {
			return unix.Poll(fds, milliseconds)
		}
		readable.Set(int(fd.Fd))
	}

	var limit *unix.Timeval
	if milliseconds >= 0 {
		limit = new(unix.NsecToTimeval(int64(milliseconds) * int64(time.Millisecond)))
	}
	n, err := unix.Select(highest+1, &readable, nil, nil, limit)

	for i, fd := range fds {
		fds[i].Revents = 0
		if err == nil && readable.IsSet(int(fd.Fd)) {
			// The select call cannot distinguish these two events. A zero-byte read means a hangup.
			fds[i].Revents = unix.POLLIN | unix.POLLHUP
		}
	}
	return n, err
}
