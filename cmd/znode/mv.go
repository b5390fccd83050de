package znode

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/gate"
	"github.com/zooctl/zooctl/cmd/internal/side"
	"github.com/zooctl/zooctl/cmd/internal/sideflags"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/internal/transfer"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops/backup"
)

func newMv(a *cli.App) *cobra.Command {
	var opts backup.ImportOptions
	cmd := &cobra.Command{
		Use:   "mv FROM TO",
		Short: "Move a subtree to another path, ensemble, file or folder",
		Long: `Mv moves a znode with all below it, with data and ACLs. TO is its new path, and not the znode to
put it into. If TO exists and differs, or has other children, mv changes nothing and exits with 73.

Within an ensemble, a subtree of less than 256 KiB and 1000 znodes moves in one transaction: no client
sees a part of it. If it is larger, or its sequence counters need more than 1000 steps, mv copies it
first, and then deletes the znodes that have not changed since; it names the others and exits with 65.
After an interruption, the same command continues.

FROM must be a subtree that does not overlap TO. Mv refuses one whose copy would be incomplete: with
ephemeral znodes, unreadable ones, or password hashes that the servers hide from this session.` + side.Help,
		Example: `  zooctl mv /app/old /app/new
  zooctl mv /app/retired @retired.yaml`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Location, spec.Location, spec.Gated, spec.Walks, spec.Exits(exit.CannotCreate)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := refuseEmpty(cmd, args); err != nil {
				return err
			}
			env := sideflags.Env(a, cmd)
			from, to := env.Parse(args[0]), env.Parse(args[1])
			ctx, cancel := a.WithTimeout(cmd.Context())
			defer cancel()
			if opts.DryRun {
				return printSteps(ctx, a, func(ctx context.Context, report func(backup.Step)) error {
					opts.Report = report
					_, err := transfer.Move(ctx, from, to, opts)
					return err
				})
			}
			n, err := transfer.Move(ctx, from, to, opts)
			if err != nil {
				return err
			}
			if to.Local() { // also with --quiet: TO may be a znode with a forgotten "/"
				a.Warn(fmt.Sprintf("moved %s out of the ensemble to the local file or folder %s", gate.Znodes(n), to.Path))
			}
			return a.Print(render.Silent{Value: gate.Removed{Path: from.Path, Removed: n}})
		},
	}
	addDryRun(cmd, &opts.DryRun)
	addMaxAdvance(cmd, &opts.MaxAdvance)
	return cmd
}
