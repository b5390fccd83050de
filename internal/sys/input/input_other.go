//go:build !linux && !darwin

package input

import (
	"context"
	"os"

	"golang.org/x/term"
)

func readFile(ctx context.Context, f *os.File, b []byte) (int, error) {
	data, err := readCancellable(ctx, f, func() ([]byte, error) {
		own := make([]byte, len(b))
		n, err := f.Read(own)
		return own[:n], err
	})
	return copy(b, data), err
}

// ReadPassword calls prompt and then reads a line from a terminal without echo.
func ReadPassword(ctx context.Context, terminal *os.File, prompt func()) (string, error) {
	fd := int(terminal.Fd())
	original, err := term.GetState(fd)
	if err != nil {
		return "", err
	}
	defer func() { _ = term.Restore(fd, original) }() // fails if the terminal is closed
	prompt()
	data, err := readCancellable(ctx, terminal, func() ([]byte, error) { return term.ReadPassword(fd) })
	return string(data), err
}

// readCancellable runs read, which reads from f, and stops waiting for it if ctx is cancelled.
func readCancellable(ctx context.Context, f *os.File, read func() ([]byte, error)) ([]byte, error) {
	var data []byte
	var err error
	done := make(chan struct{})
	go func() { // after cancellation, this may block until the next input
		defer close(done)
		data, err = read()
	}()

	select {
	case <-done:
		return data, err
	case <-ctx.Done():
		cancelRead(f)
		return nil, context.Cause(ctx)
	}
}
