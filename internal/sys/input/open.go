package input

import (
	"context"
	"io/fs"
	"os"
)

// Open is like os.Open, but ctx can cancel the wait for a named pipe's writer.
func Open(ctx context.Context, name string) (*os.File, error) {
	if info, err := os.Stat(name); err != nil || info.Mode()&fs.ModeNamedPipe == 0 {
		return os.Open(name)
	}

	var (
		pipe *os.File
		err  error
	)
	opened := make(chan struct{})
	go func() { // blocks until a writer opens the pipe, even after cancellation
		pipe, err = os.Open(name)
		select {
		case opened <- struct{}{}:
		case <-ctx.Done():
			_ = pipe.Close() // Open has returned without the file
		}
	}()

	select {
	case <-opened:
		return pipe, err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
