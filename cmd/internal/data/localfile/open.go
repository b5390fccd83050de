package localfile

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// readerPause is the time between two searches for the reader of a named pipe.
const readerPause = 50 * time.Millisecond

// OpenOutput opens a file for writing, with further flags of os.OpenFile. For a named pipe it waits until there is a
// reader or ctx ends: no signal would end the wait of a plain open. onWait, if set, is called when the wait begins.
func OpenOutput(ctx context.Context, name string, flags int, onWait func()) (*os.File, error) {
	if info, err := os.Stat(name); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		probe, err := awaitReader(ctx, name, onWait)
		if err != nil {
			return nil, err
		}
		defer probe.Close() // only after the open below: else the reader would see the end
	}
	return os.OpenFile(name, os.O_WRONLY|flags, 0o600)
}

// awaitReader opens a named pipe without blocking. Not every system's writes to the result wait for room.
func awaitReader(ctx context.Context, name string, onWait func()) (*os.File, error) {
	for first := true; ; first = false {
		pipe, err := os.OpenFile(name, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if !errors.Is(err, syscall.ENXIO) {
			return pipe, err
		}
		if first && onWait != nil {
			onWait()
		}
		if !await.Pause(ctx, readerPause) {
			return nil, context.Cause(ctx)
		}
	}
}
