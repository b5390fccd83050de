package znode

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/gate"
	"github.com/zooctl/zooctl/cmd/internal/localfile"
	"github.com/zooctl/zooctl/cmd/internal/side"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/zpath"
	"github.com/zooctl/zooctl/ops/backup"
)

func newMv(a *cli.App) *cobra.Command {
	var opts backup.ImportOptions
	cmd := &cobra.Command{
		Use:   "mv FROM TO",
		Short: "Move a subtree to another path, ensemble, file or folder",
		Long: `Mv moves a znode with all below it, with data and ACLs. TO is its new path, and not the znode to
put it into. If TO exists and differs, mv changes nothing and exits with 73.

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
			from, to := side.Parse(a, args[0]), side.Parse(a, args[1])
			switch {
			case from.Local():
				return cli.UsageErrorf(cmd, "%s is not a subtree of an ensemble: 'cp' copies files and folders", args[0])
			case to.Znode && from.App == to.App && zpath.Within(to.Path, from.Path):
				return cli.UsageErrorf(cmd, "%s cannot move into itself", from.Path)
			}
			for _, s := range []side.Side{from, to} {
				if err := checkWritable(cmd, s); err != nil {
					return err
				}
			}
			ctx, cancel := a.WithTimeout(cmd.Context())
			defer cancel()
			n, err := move(ctx, cmd, from, to, opts)
			if err != nil {
				return err
			}
			return a.Print(render.Silent{Value: gate.Removed{Path: from.Path, Removed: n}})
		},
	}
	addMaxAdvance(cmd, &opts.MaxAdvance)
	return cmd
}

// move copies a subtree and deletes it, if possible at once. It returns the number of znodes.
func move(ctx context.Context, cmd *cobra.Command, from, to side.Side, opts backup.ImportOptions) (int, error) {
	g, err := from.App.Gate(cmd)
	if err != nil {
		return 0, err
	}
	conn, err := from.App.Conn(ctx)
	if err != nil {
		return 0, err
	}
	f, err := localfile.Temporary()
	if err != nil {
		return 0, localfile.NotWritten("the copy of "+from.Path, err)
	}
	defer f.Close()
	bar := from.App.Progress("exported", 0)
	source, err := backup.NewMove(ctx, conn, from.Path, f, bar.Show)
	if bar.Stop(); err != nil {
		return 0, localfile.NotWritten("the copy of "+from.Path, err)
	}
	side.WarnOfQuotas(ctx, from.App, conn, from.Path)
	if to.Znode {
		return source.Len(), moveToSubtree(ctx, cmd, from, to, g, source, opts)
	}
	err = g.MoveOut(source, to.Path, func(ctx context.Context) error {
		if _, err := writeLocal(ctx, cmd, to, source, false); err != nil {
			return err
		}
		return localfile.NotWritten(to.Path, localfile.Sync(to.Path)) // they are about to be the only copy
	})
	if err == nil { // also with --quiet: TO may be a znode with a forgotten "/"
		fmt.Fprintf(from.App.Err, "zooctl: moved %d znodes out of the ensemble to the local file or folder %s\n", source.Len(), render.Escape(to.Path))
	}
	return source.Len(), err
}

// moveToSubtree moves a subtree within its ensemble or to another one.
func moveToSubtree(ctx context.Context, cmd *cobra.Command, from, to side.Side, g *gate.Gate, source *backup.Move, opts backup.ImportOptions) error {
	target, err := to.App.Conn(ctx)
	if err != nil {
		return err
	}
	if overlap, err := source.Overlaps(ctx, target, to.Path); overlap {
		return cli.UsageErrorf(cmd, "%s and %s overlap: move the subtree to a third path first", from.Path, to.Path)
	} else if err != nil {
		return err
	}
	plan, err := planSide(ctx, cmd, to, source, opts)
	if err != nil {
		return err
	}
	return g.Move(source, plan)
}
