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

// pipePollInterval is the interval between checks for a closed pipe.
const pipePollInterval = 250 * time.Millisecond

// WhileRead returns a context that is cancelled with cause EPIPE when the reader of out closes the pipe. A
// command that rarely writes would otherwise keep running long after a reader such as 'head -1' has exited.
// stop cancels the context and waits for the polling goroutine.
func WhileRead(parent context.Context, out io.Writer) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	file, ok := out.(*os.File)
	if !ok {
		return ctx, func() { cancel(nil) }
	}

	var wg sync.WaitGroup
	wg.Go(func() { // exits when ctx is done
		for await.Sleep(ctx, pipePollInterval) {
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
