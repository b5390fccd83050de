package input

import "golang.org/x/sys/unix"

// The ioctl requests that get and set terminal attributes.
const (
	GetTermios = unix.TCGETS
	SetTermios = unix.TCSETS
)

// minimumRead is VMIN in raw mode. With 0 a read never blocks, even if another process has taken the key.
const minimumRead = 0

// rejectTruncatedLine discards the input of fd and returns ErrTruncated if fd is a terminal whose next line filled the
// driver's buffer. Only the newline of such a line can take the last byte of that buffer.
func rejectTruncatedLine(fd int) error {
	if t, err := unix.IoctlGetTermios(fd, GetTermios); err != nil || t.Lflag&unix.ICANON == 0 {
		return nil
	}
	if n, err := unix.IoctlGetUint32(fd, unix.TIOCINQ); err != nil || n <= linuxLineLimit {
		return nil
	}

	fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
	for unix.IoctlSetInt(fd, unix.TCFLSH, unix.TCIFLUSH) == nil {
		if n, _ := pollInput(fds, int(PasteGap.Milliseconds())); n == 0 {
			break
		}
	}
	_ = unix.IoctlSetInt(fd, unix.TCFLSH, unix.TCIFLUSH) // poll does not report a last line without a newline
	return ErrTruncated
}
