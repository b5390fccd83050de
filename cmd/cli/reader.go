package cli

import (
	"context"
	"io"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/sys/pipe"
)

// readerPause is the interval between checks for a closed pipe.
const readerPause = 250 * time.Millisecond

// WhileRead returns a context that ends when the reader of out has closed it. A command that
// writes seldom would not notice otherwise: its reader, 'head -1' say, is long gone. The
// cause is EPIPE, as for a write to a closed pipe. stop waits for the goroutine that checks.
func WhileRead(parent context.Context, out io.Writer) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	file, ok := out.(*os.File)
	if !ok {
		return ctx, func() { cancel(nil) }
	}
	var wg sync.WaitGroup
	wg.Go(func() { // ends with ctx
		for await.Pause(ctx, readerPause) {
			if pipe.ReaderIsGone(file) {
				cancel(syscall.EPIPE)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		wg.Wait()
	}
}
