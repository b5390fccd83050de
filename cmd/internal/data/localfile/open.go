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

// readerPollInterval is how often a named pipe is checked for a reader.
const readerPollInterval = 50 * time.Millisecond

// OpenOutput opens a file for writing, with additional os.OpenFile flags. For a named pipe it polls until
// there is a reader or ctx is done, because a signal cannot interrupt a blocking open. onWait, if set, is
// called when the wait begins.
func OpenOutput(ctx context.Context, name string, flags int, onWait func()) (*os.File, error) {
	if info, err := os.Stat(name); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		probe, err := awaitReader(ctx, name, onWait)
		if err != nil {
			return nil, err
		}
		defer probe.Close() // closing it before the open below would give the reader EOF
	}
	return os.OpenFile(name, os.O_WRONLY|flags, 0o600)
}

// awaitReader opens a named pipe in non-blocking mode, retrying until it has a reader. The result is only a
// probe: on some systems, writes to it would not block when the pipe is full.
func awaitReader(ctx context.Context, name string, onWait func()) (*os.File, error) {
	for first := true; ; first = false {
		pipe, err := os.OpenFile(name, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		if !errors.Is(err, syscall.ENXIO) {
			return pipe, err
		}
		if first && onWait != nil {
			onWait()
		}
		if !await.Sleep(ctx, readerPollInterval) {
			return nil, context.Cause(ctx)
		}
	}
}
