package repl

import (
	"context"
	"sync/atomic"
	"syscall"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/recipes/runner"
)

// pipeWriter passes Ctrl-C to the zooctl command at the start of a pipeline. The signal itself goes to the system
// command that reads the pipe, and a reader such as less survives it.
type pipeWriter struct {
	cancel atomic.Pointer[context.CancelCauseFunc]
}

// start returns the context for the command that writes to the pipe.
func (w *pipeWriter) start(ctx context.Context) (_ context.Context, done func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	w.cancel.Store(&cancel)
	return ctx, func() { cancel(nil) }
}

// interruptWith makes a Ctrl-C for reader also interrupt the writing command, if one is running.
func (w *pipeWriter) interruptWith(reader *runner.Command, state *cli.ShellState) {
	interrupt := func(s syscall.Signal) {
		if cancel := w.cancel.Load(); cancel != nil && s == syscall.SIGINT {
			(*cancel)(subprocess.Signalled{Signal: s})
		}
	}
	reader.OnKeySignal = interrupt
	recordSignal := reader.Interrupted
	reader.Interrupted = func(s syscall.Signal) {
		recordSignal(s)
		// The prompt and the reader are two signal handlers. A third belongs to a job of the writing command,
		// which receives the signal too and must be allowed to clean up.
		if state.Interactive && state.Muted.Load() <= 2 {
			interrupt(s)
		}
	}
}
