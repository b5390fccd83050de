// Package browse implements "zooctl browse", a full-screen znode browser. A single goroutine owns the UI state.
// Requests run in the background, so key handling never waits for a server.
package browse

import (
	"bytes"
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
)

const printTree hints.Hint = "run `zooctl tree {path}` to print the tree instead"

// Catalog lists the commands of this package.
var Catalog = catalog.List{{Name: "browse", New: newBrowse}}

func newBrowse(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "browse [PATH]",
		Short: "Browse znodes in a full-screen view",
		Long: `Browse and edit znodes in a full-screen view.

The browser shows the value, ACL, Stat and owner of the selected znode, and updates when other
clients make changes. Press "?" to list the keys. Adding, editing, copying, deleting and undoing
have the same safeguards as the equivalent zooctl commands. To prevent accidental changes, some
confirmations require Tab and then y.`,
		Example: `  zooctl browse
  zooctl --context prod --read-only browse /app`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Reads(spec.Znode.Optional()),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runBrowse(a, cmd, args)
		},
	}
}

// runBrowse shows the full-screen browser until the user quits.
func runBrowse(a *cli.App, cmd *cobra.Command, args []string) error {
	if !a.IO.CanPrompt || !a.IO.Terminal {
		return &cli.Failure{Op: "browse", Err: &cli.UsageError{Reason: "this command needs a terminal", Hint: printTree.With(a.Shell.Paths(args)[0])}}
	}
	if trace, _ := cmd.Flags().GetBool("trace"); trace {
		return cli.UsageErrorf(cmd, "--trace cannot be used with browse: its output would overwrite the screen")
	}
	if a.Shell.Getenv("TERM") == "dumb" {
		return &cli.Failure{Op: "browse", Err: &cli.UsageError{Reason: "this terminal cannot move the cursor (TERM=dumb)", Hint: printTree.With(a.Shell.Paths(args)[0])}}
	}

	at := a.Shell.Paths(args)[0]
	var stat ops.Stat
	// Report connection errors and missing znodes before entering full-screen mode.
	err := a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) (err error) {
		stat, err = conn.Stat(ctx, at)
		return err
	})
	if err != nil && !errors.Is(err, ops.ErrNoAuth) { // ErrNoAuth still shows that the znode exists
		return err
	}

	if err := a.Sessions.CheckEnsembleConflict(); err != nil {
		return err
	}
	defer a.Sessions.KeepEnsemble()()
	defer a.Shell.HoldNotices()()
	dir, interactive := a.Shell.Dir, a.Shell.Interactive
	defer func() { a.Shell.Dir, a.Shell.Interactive = dir, interactive }()
	a.Shell.Interactive = true

	var lateOutput bytes.Buffer
	terminal := screen.Terminal{In: a.IO.In, Out: a.IO.Out, Environ: os.Environ()}
	err = screen.Run(cmd.Context(), terminal, func(w *screen.Window) screen.Page {
		p := newPage(a, w, at, &lateOutput)
		if stat.NumChildren > 0 && at != "/" {
			p.expand()
		}
		return p
	})
	_, _ = lateOutput.WriteTo(a.IO.Err) // stderr may be closed
	return err
}
