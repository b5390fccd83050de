//go:build linux || darwin

package input

import (
	"context"
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// readFile waits for input before it reads f, so that cancelling ctx leaves no read pending.
func readFile(ctx context.Context, f *os.File, b []byte) (int, error) {
	raw, err := f.SyscallConn()
	if err != nil {
		return 0, err
	}

	var waitErr error
	wait := func(fd uintptr) {
		if waitErr = awaitInput(ctx, int(fd)); waitErr == nil {
			waitErr = rejectTruncatedLine(int(fd))
		}
	}
	if err := raw.Control(wait); err != nil {
		return 0, err
	}
	if waitErr != nil {
		return 0, waitErr
	}

	return f.Read(b)
}

// awaitInput waits until a read of fd would not block, or until ctx is cancelled.
func awaitInput(ctx context.Context, fd int) error {
	fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
	if n, err := pollInput(fds, 0); err == nil && n > 0 {
		return nil
	}

	cancelled, cancel, err := os.Pipe()
	if err != nil {
		return err
	}
	defer cancelled.Close()
	defer cancel.Close()
	defer context.AfterFunc(ctx, func() { _ = cancel.Close() })()

	fds = append(fds, unix.PollFd{Fd: int32(cancelled.Fd()), Events: unix.POLLIN})
	for {
		_, err := pollInput(fds, -1)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// ReadPassword reads a line from a terminal without echo. It calls prompt once echo is off.
func ReadPassword(ctx context.Context, terminal *os.File, prompt func()) (string, error) {
	fd := int(terminal.Fd())
	original, err := unix.IoctlGetTermios(fd, GetTermios)
	if err != nil {
		return "", err
	}

	hidden := *original
	hidden.Lflag = (hidden.Lflag &^ unix.ECHO) | unix.ICANON | unix.ISIG
	hidden.Iflag |= unix.ICRNL
	if err := unix.IoctlSetTermios(fd, SetTermios, &hidden); err != nil {
		return "", err
	}
	defer func() { _ = unix.IoctlSetTermios(fd, SetTermios, original) }() // fails if the terminal is closed

	prompt()
	return ReadLine(ctx, terminal)
}
