package input

import "golang.org/x/sys/unix"

// pollInput waits until one of fds is readable, indefinitely if milliseconds is negative.
func pollInput(fds []unix.PollFd, milliseconds int) (int, error) { return unix.Poll(fds, milliseconds) }
