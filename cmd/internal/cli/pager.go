package cli

import (
	"context"
	"io"
	"os"

	"golang.org/x/term"

	"github.com/zooctl/zooctl/cmd/internal/cli/internal/pager"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
)

// Window returns the terminal size of stdout, or zeros if it is not a terminal.
func (a *App) Window() (columns, rows int) {
	if f, ok := a.Out.(*os.File); ok && a.Terminal {
		columns, rows, _ = term.GetSize(int(f.Fd())) // zeros after an error
	}
	return columns, rows
}

// mayPage reports whether the command can block while the user reads v in a pager. A write command cannot,
// because it may need to prompt or release a lock.
func (a *App) mayPage(v render.View) bool {
	cmd := a.Line.cmd
	if !a.Terminal || cmd == nil || a.timeout != 0 || cmd.Flags().Changed("follow") {
		return false
	}
	if render.IsStream(v) {
		return spec.Has(cmd, spec.FiniteStream)
	}
	return spec.OnlyReads(cmd) || spec.Of(cmd).Access == spec.AccessLocal
}

// Paged calls write with stdout, or with a writer that starts a pager once the window is full.
func (a *App) Paged(ctx context.Context, write func(io.Writer) error) error {
	s := pager.Screen{Out: a.Out, Err: a.Err, SuspendSignals: Signals(a).Suspend}
	s.Columns, s.Rows = a.Window()
	// A script never waits for a key, even if it prints to a terminal.
	if s.Rows > 0 && a.CanPrompt() && !a.NoPager && (a.atPrompt() || (!a.Shell.InShell && pager.IsForegroundJob(a.Out))) {
		s.Command = pager.Command(a.Shell.Getenv)
	}
	return s.Show(ctx, write)
}
