//go:build linux || darwin

package statusline

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// writeTimeout is how long a write waits for a terminal that is merely busy, for example with another writer.
	writeTimeout  = 100 * time.Millisecond
	retryInterval = 10 * time.Millisecond
)

// write writes as much of text as the terminal accepts within writeTimeout, and returns the number of bytes written.
//
// A terminal accepts nothing after Ctrl-S. An ordinary write would then block a waiter that has acquired its lock,
// and with it every client behind. Leaving that write to a goroutine is no solution: it would complete after Ctrl-Q,
// and could erase what the job has printed.
func write(terminal *os.File, text string) (written int) {
	fd, closeFD := openNonBlocking(terminal)
	defer closeFD()

	deadline := time.Now().Add(writeTimeout)
	for {
		if isWritable(fd) {
			n, err := unix.Write(fd, []byte(text[written:]))
			if err != nil && !errors.Is(err, unix.EAGAIN) && !errors.Is(err, unix.EINTR) {
				return written
			}
			written += max(n, 0)
		}

		if written == len(text) || time.Now().After(deadline) {
			return written
		}
		time.Sleep(retryInterval)
	}
}

// openNonBlocking returns a descriptor for the terminal. It opens the terminal again, because O_NONBLOCK on the
// inherited descriptor would also affect the shell and the job.
//
// Only the controlling terminal can always be opened. For another one, as under 'su -c', openNonBlocking returns the
// inherited descriptor, and only isWritable keeps a write from blocking.
func openNonBlocking(terminal *os.File) (fd int, closeFD func()) {
	inherited := int(terminal.Fd())
	if _, err := unix.IoctlGetInt(inherited, unix.TIOCGPGRP); err != nil {
		return inherited, func() {}
	}

	fd, err := unix.Open("/dev/tty", unix.O_WRONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return inherited, func() {}
	}
	return fd, func() { _ = unix.Close(fd) }
}

// isWritable returns false if a write to fd is known to block. On macOS, poll(2) rejects /dev/tty, which counts as
// an event.
func isWritable(fd int) bool {
	events, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 0)
	return err == nil && events > 0
}
