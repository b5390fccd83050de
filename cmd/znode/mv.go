package znode

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/cmd/znode/internal/transfer"
	"github.com/zooctl/zooctl/ops/backup"
)

func newMv(a *cli.App) *cobra.Command {
	var opts backup.ImportOptions
	cmd := &cobra.Command{
		Use:        "mv FROM TO",
		SuggestFor: []string{"move", "rename"},
		Short:      "Move a subtree to another path, ensemble, file or folder",
		Long: `Move or rename a subtree, with its data and ACLs.

TO is the new path, not its parent, and must not overlap FROM. FROM is a subtree of an ensemble.
zooctl refuses one that it cannot copy completely: with ephemeral znodes, unreadable ones, or hidden
password hashes.

Within one ensemble, a subtree of less than 256 KiB, 1000 znodes and 1000 counter steps moves in one
transaction. Otherwise zooctl copies it, and then deletes the znodes that have not changed since.
After an interruption, the same command finishes the move, with what clients have changed at FROM.

Exit codes:
  65  znodes changed during the move; they are named, and stay at FROM until the next run
  73  TO differs or has other children; nothing has changed`,
		Example: `  zooctl mv /app/old /app/new
  zooctl mv /app/retired @retired.yaml`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Location, spec.Location, spec.WritesLastArgument, spec.LikeUnixTool("mv"), spec.UsesMutationPipeline, spec.Exits(exit.CannotCreate)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := rejectEmptyArgs(cmd, args); err != nil {
				return err
			}
			env := locationflags.Env(a, cmd)
			from, to := env.Parse(args[0]), env.Parse(args[1])
			ctx, cancel := a.WithTimeout(cmd.Context())
			defer cancel()
			if opts.DryRun {
				return printDryRun(ctx, a, func(report func(backup.Step)) error {
					opts.Report = report
					_, err := transfer.Move(ctx, from, to, opts)
					return err
				})
			}
			n, err := transfer.Move(ctx, from, to, opts)
			if err != nil {
				return err
			}
			if to.IsLocal() { // warn even with --quiet: the user may have meant a znode and forgotten the leading "/"
				a.Warn(fmt.Sprintf("moved %s out of the ensemble to the local file or directory %s", mutation.FormatZnodeCount(n), to.Path))
			}
			return a.Print(render.Silent{Value: mutation.Removed{Path: from.Path, Removed: n}})
		},
	}
	addDryRunFlag(cmd, &opts.DryRun)
	addMaxAdvanceFlag(cmd, &opts.MaxAdvance)
	spec.RateFlag(cmd)
	return cmd
}
