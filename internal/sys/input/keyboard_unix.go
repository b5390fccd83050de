//go:build linux || darwin

package input

import (
	"errors"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Keyboard reads a terminal key by key.
type Keyboard struct {
	fd           int
	original     unix.Termios
	wakeR, wakeW *os.File // self-pipe that interrupts Read
	wakeFD       int      // wakeR's descriptor
}

// OpenKeyboard returns a Keyboard for f, which must be a terminal. It does not change the terminal's
// settings.
func OpenKeyboard(f *os.File) (*Keyboard, error) {
	fd := int(f.Fd())
	original, err := unix.IoctlGetTermios(fd, GetTermios)
	if err != nil {
		return nil, err
	}

	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	k := &Keyboard{fd: fd, original: *original, wakeR: r, wakeW: w, wakeFD: int(r.Fd())}
	_ = unix.SetNonblock(k.wakeFD, true) // calling r.Fd put the descriptor in blocking mode
	return k, nil
}

// Raw switches to raw mode: every key, including Ctrl-C, is delivered at once and without echo.
func (k *Keyboard) Raw() {
	raw := k.original
	raw.Iflag &^= unix.BRKINT | unix.ICRNL | unix.IXON | unix.INLCR | unix.IGNCR | unix.ISTRIP
	raw.Lflag &^= unix.ECHO | unix.ICANON | unix.IEXTEN | unix.ISIG
	raw.Cc[unix.VMIN], raw.Cc[unix.VTIME] = minimumRead, 0
	_ = unix.IoctlSetTermios(k.fd, SetTermios, &raw) // fails if the terminal is closed, which Read notices
}

// Restore restores the original terminal settings without discarding unread input.
func (k *Keyboard) Restore() {
	original := k.original
	_ = unix.IoctlSetTermios(k.fd, SetTermios, &original) // fails if the terminal is closed
}

// Size returns the size of the terminal window, or zeros if it is unknown.
func (k *Keyboard) Size() (columns, rows int) {
	size, err := unix.IoctlGetWinsize(k.fd, unix.TIOCGWINSZ)
	if err != nil {
		return 0, 0
	}
	return int(size.Col), int(size.Row)
}

// Read waits up to timeout for input, or indefinitely if timeout is negative. woken reports that Wake or a
// signal interrupted the wait. The error is io.EOF if the terminal is gone.
func (k *Keyboard) Read(b []byte, timeout time.Duration) (n int, woken bool, err error) {
	milliseconds := -1
	if timeout >= 0 {
		milliseconds = int(timeout.Milliseconds())
	}
	fds := []unix.PollFd{{Fd: int32(k.fd), Events: unix.POLLIN}, {Fd: int32(k.wakeFD), Events: unix.POLLIN}}
	if _, err := pollInput(fds, milliseconds); errors.Is(err, unix.EINTR) {
		return 0, true, nil
	} else if err != nil {
		return 0, false, io.EOF
	}

	woken = fds[1].Revents != 0
	if woken {
		_, _ = unix.Read(k.wakeFD, b) // drain the self-pipe
	}

	if fds[0].Revents == 0 {
		return 0, woken, nil
	}
	switch n, err = unix.Read(k.fd, b); {
	case n > 0:
		return n, woken, nil
	case errors.Is(err, unix.EAGAIN), errors.Is(err, unix.EINTR), err == nil && fds[0].Revents == unix.POLLIN:
		return 0, true, nil
	}
	return 0, woken, io.EOF
}

// Wake interrupts the current or next call of Read. Any goroutine may call it.
func (k *Keyboard) Wake() {
	if raw, err := k.wakeW.SyscallConn(); err == nil {
		_ = raw.Write(func(fd uintptr) bool {
			_, _ = unix.Write(int(fd), []byte{1}) // a full pipe also wakes the reader
			return true
		})
	}
}

// Close releases the keyboard's resources. The terminal stays open.
func (k *Keyboard) Close() {
	_ = k.wakeR.Close()
	_ = k.wakeW.Close()
}
