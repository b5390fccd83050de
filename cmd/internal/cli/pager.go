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
func (o *IO) Window() (columns, rows int) {
	if f, ok := o.Out.(*os.File); ok && o.Terminal {
		columns, rows, _ = term.GetSize(int(f.Fd())) // zeros after an error
	}
	return columns, rows
}

// mayPage reports whether the command can block while the user reads v in a pager. A write command cannot,
// because it may need to prompt or release a lock.
func (o *IO) mayPage(v render.View) bool {
	cmd := o.line.cmd
	if !o.Terminal || cmd == nil || *o.timeout != 0 || cmd.Flags().Changed("follow") {
		return false
	}
	if render.IsStream(v) {
		return spec.Has(cmd, spec.FiniteStream)
	}
	return spec.OnlyReads(cmd) || spec.Of(cmd).Access == spec.AccessLocal
}

// Paged calls write with stdout, or with a writer that starts a pager once the window is full.
func (o *IO) Paged(ctx context.Context, write func(io.Writer) error) error {
	s := pager.Screen{Out: o.Out, Err: o.Err, SuspendSignals: o.shell.Signals().Suspend}
	s.Columns, s.Rows = o.Window()
	// A script never waits for a key, even if it prints to a terminal.
	if s.Rows > 0 && o.CanPrompt && !o.NoPager && (o.shell.AtPrompt() || (!o.shell.InShell && pager.IsForegroundJob(o.Out))) {
		s.Command = pager.Command(o.shell.Getenv)
	}
	return s.Show(ctx, write)
}
