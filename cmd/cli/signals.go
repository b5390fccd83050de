package cli

import (
	"context"
	"syscall"

	"github.com/zooctl/zooctl/cmd/internal/subprocess"
)

// Listen returns a context that is cancelled by the first termination signal. stop stops listening and waits
// for the signal goroutine. Unless a signal has arrived, it first lets a slow stderr take the final error.
func (s *ShellState) Listen(parent context.Context) (ctx context.Context, stop func()) {
	s.signals = &subprocess.Signals{Suspended: &s.Muted, Last: &s.LastSignal}
	ctx, stopListening := s.signals.Listen(parent)
	return ctx, func() {
		if !s.signals.AnyReceived() && s.exitSignal.Signal == 0 {
			flushError(ctx)
		}
		stopListening()
	}
}

// Signals returns the invocation's signal handler.
func Signals(a *App) *subprocess.Signals { return a.Shell.signals }

// setExitSignal records a signal to re-raise after the command finishes. It does nothing in a shell, which
// keeps running.
func (s *ShellState) setExitSignal(d subprocess.SignalExit) {
	if !s.InShell && s.exitSignal.Signal == 0 {
		s.exitSignal = d
		s.ChildInterrupted = d.Signal == syscall.SIGINT && d.Group
		s.Interrupted = d.Signal == syscall.SIGINT && !d.Group
	}
}

// DieIfInterrupted terminates the process by re-raising the keyboard signal, if any, that interrupted its
// command.
func (s *ShellState) DieIfInterrupted() { s.exitSignal.Raise() }
