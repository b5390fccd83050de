package cli

import (
	"context"
	"syscall"

	"github.com/zooctl/zooctl/cmd/internal/subprocess"
)

// Listen returns a context that ends at the first signal that asks this program to end. stop waits for the
// listening goroutine.
func (s *ShellState) Listen(parent context.Context) (ctx context.Context, stop func()) {
	s.signals = &subprocess.Signals{Suspended: &s.Muted, Last: &s.LastSignal}
	return s.signals.Listen(parent)
}

// Signals returns the handler of the line's signals.
func Signals(a *App) *subprocess.Signals { return a.Shell.signals }

// planDeath makes the program die of a signal after the line. A shell continues instead.
func (s *ShellState) planDeath(d subprocess.Death) {
	if !s.InShell && s.death.Signal == 0 {
		s.death = d
		s.ChildInterrupted = d.Signal == syscall.SIGINT && d.Group
		s.Interrupted = d.Signal == syscall.SIGINT && !d.Group
	}
}

// DieIfInterrupted ends the program by the signal of the keyboard that has ended its line, if one has.
func (s *ShellState) DieIfInterrupted() { s.death.Die() }
