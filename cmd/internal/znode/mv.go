package znode

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/znode/internal/transfer"
	"github.com/zooctl/zooctl/ops/backup"
)

func newMv(a *cli.App) *cobra.Command {
	var opts backup.ImportOptions

	cmd := &cobra.Command{
		Use:        "mv FROM TO",
		SuggestFor: []string{"move", "rename"},
		Short:      "Move a subtree to another path, ensemble, file or directory",
		Long: `Move or rename a subtree, with its data and ACLs.

TO is the new path, not the parent to move into, and must not overlap FROM. FROM must be a subtree
in a running ensemble. Write a local destination as @FILE or @DIR/. zooctl refuses to move a subtree
that contains ephemeral znodes, unreadable znodes or ACLs with hidden password hashes, because the
copy would be incomplete. It also refuses if the sequence counters need a higher --max-advance.

Within one ensemble, a small subtree is moved in one transaction. The subtree must be smaller than
256 KiB and 1000 znodes, and restoring its sequence counters and versions must take fewer than 1000
increments. Otherwise, zooctl copies the subtree and then deletes the source znodes that have not
changed since the copy. If the move is interrupted, run the same command again. The second run
includes any changes made at FROM in the meantime.

An open subtree that is moved to another parent inherits that parent's ACL, if it is private.

Exit codes:
  65  some znodes changed during the move; zooctl lists them and leaves them at FROM until you rerun the command
  66  FROM does not exist, or another client has moved or deleted it first
  73  TO already exists with different contents or extra znodes at any depth; nothing was changed`,
		Example: `  zooctl mv /app/old /app/new
  zooctl mv /app/retired @retired.yaml`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Location, spec.Location, spec.WritesLastArgument, spec.LikeUnixTool("mv"), spec.UsesMutationPipeline, spec.ExitCodes(exit.CannotCreate)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := rejectEmptyArgs(cmd, args); err != nil {
				return err
			}

			env := locationflags.Env(a, cmd)
			from, to := env.Parse(args[0]), env.Parse(args[1])
			ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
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

			return a.IO.Print(render.Silent{Value: mutation.Removed{Path: from.Path, Removed: n}})
		},
	}

	addDryRunFlag(cmd, &opts.DryRun)
	addMaxAdvanceFlag(cmd, &opts.MaxAdvance)
	spec.RateFlag(cmd)

	return cmd
}
