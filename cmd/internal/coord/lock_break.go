package coord

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// errNoHolder means that no client holds the lock.
var errNoHolder = errtext.New(ops.ErrNoNode, "no client holds the lock")

func newLockBreak(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:        "break PATH [CLIENT]",
		SuggestFor: []string{"force-unlock", "steal", "rm", "delete", "clear"},
		Short:      "Take a lock away from its holder",
		Long: `Take a lock away from a holder that is stuck, and print the holder.

To remove a specific client from the lock's queue, specify CLIENT as a name or znode shown by 'lock
ls'. On a terminal, zooctl asks for confirmation.

The next client acquires the lock immediately. The old holder keeps running its job until it notices
the loss, which takes up to a tenth of its session timeout (usually two seconds). The two jobs may
therefore overlap. Use 'lock ask' to avoid an overlap.`,
		Example: `  zooctl lock break /locks/nightly
  zooctl lock break /locks/nightly db2:4711 --yes`,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional(), spec.CreatesNothing),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runLockBreak(a, cmd, args)
		},
	}
}

// runLockBreak removes a lock's holders, or the client that args name.
func runLockBreak(a *cli.App, cmd *cobra.Command, args []string) error {
	path := a.Shell.Path(args[0])
	return a.Sessions.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		queue, err := recipes.Contenders(ctx, conn, path)
		if err != nil {
			return err
		}

		victims := slices.DeleteFunc(queue, func(q recipes.Queued) bool {
			if len(args) == 1 {
				return !q.First
			}
			return args[1] != q.Who && args[1] != q.Node && args[1] != ops.Base(q.Node)
		})
		if len(victims) == 0 && len(args) > 1 {
			err := errtext.New(ops.ErrNoNode, "no client named %q holds or waits for the lock", args[1])
			return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: err}
		}
		if len(victims) == 0 {
			return &cli.Failure{Op: cli.CommandName(cmd), Path: path, Err: errNoHolder}
		}

		if a.IO.CanPrompt && !a.Settings.Yes {
			if err := a.IO.Confirm(ctx, "This takes "+path+" away from "+clientNames(victims)+"."); err != nil {
				return err
			}
		}

		for _, q := range victims {
			err = errors.Join(err, recipes.Break(ctx, conn, q))
		}
		if err != nil {
			return err
		}

		return a.IO.Print(queueView(victims))
	})
}

// clientNames returns a comma-separated list of the clients' names.
func clientNames(queue []recipes.Queued) string {
	var all []string
	for _, q := range queue {
		all = append(all, cmp.Or(q.Who, q.Node))
	}
	return strings.Join(all, ", ")
}
