package znode

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/gate"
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
ephemeral znodes, unreadable ones, or password hashes that the servers hide from this session.` + sidesHelp,
		Example: `  zooctl mv /app/old /app/new
  zooctl mv /app/retired @retired.yaml`,
		GroupID:     cli.GroupZnode,
		Annotations: cli.Gated(cli.Writes(73)),
		Args:        cli.Between(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := refuseEmpty(cmd, args); err != nil {
				return err
			}
			from, to := parseSide(a, args[0]), parseSide(a, args[1])
			switch {
			case !from.znode:
				return cli.Misused(cmd, "%s is not a subtree of an ensemble: 'cp' copies files and folders", args[0])
			case to.znode && from.app == to.app && strings.HasPrefix(to.path+"/", strings.TrimSuffix(from.path, "/")+"/"):
				return cli.Misused(cmd, "%s cannot move into itself", from.path)
			}
			for _, s := range []side{from, to} {
				if err := s.checkWritable(cmd); err != nil {
					return err
				}
			}
			ctx, cancel := a.WithTimeout(cmd.Context())
			defer cancel()
			n, err := move(ctx, cmd, from, to, opts)
			if err != nil {
				return err
			}
			return a.Print(render.Silent{Value: gate.Removed{Path: from.path, Removed: n}})
		},
	}
	addMaxAdvance(cmd, &opts.MaxAdvance)
	return cmd
}

// move copies a subtree and deletes it, if possible at once. It returns the number of znodes.
func move(ctx context.Context, cmd *cobra.Command, from, to side, opts backup.ImportOptions) (int, error) {
	g, err := from.app.Gate(cmd)
	if err != nil {
		return 0, err
	}
	conn, err := from.app.Conn(ctx)
	if err != nil {
		return 0, err
	}
	f, err := temporaryFile()
	if err != nil {
		return 0, notWritten("the copy of "+from.path, err)
	}
	defer f.Close()
	bar := from.app.Progress("exported", 0)
	source, err := backup.NewMove(ctx, conn, from.path, f, bar.Show)
	if bar.Stop(); err != nil {
		return 0, notWritten("the copy of "+from.path, err)
	}
	warnOfQuotas(ctx, from.app, conn, from.path)
	if to.znode {
		return source.Len(), moveToSubtree(ctx, cmd, from, to, g, source, opts)
	}
	err = g.MoveOut(source, to.path, func(ctx context.Context) error {
		if _, err := to.writeFile(ctx, cmd, source, false); err != nil {
			return err
		}
		return notWritten(to.path, syncFiles(to.path)) // they are about to be the only copy
	})
	if err == nil { // also with --quiet: TO may be a znode with a forgotten "/"
		fmt.Fprintf(from.app.Err, "zooctl: moved %d znodes out of the ensemble to the local file or folder %s\n", source.Len(), render.Escape(to.path))
	}
	return source.Len(), err
}

// moveToSubtree moves a subtree within its ensemble or to another one.
func moveToSubtree(ctx context.Context, cmd *cobra.Command, from, to side, g *gate.Gate, source *backup.Move, opts backup.ImportOptions) error {
	target, err := to.app.Conn(ctx)
	if err != nil {
		return err
	}
	if overlap, err := source.Overlaps(ctx, target, to.path); overlap {
		return cli.Misused(cmd, "%s and %s overlap: move the subtree to a third path first", from.path, to.path)
	} else if err != nil {
		return err
	}
	plan, err := to.plan(ctx, cmd, source, opts)
	if err != nil {
		return err
	}
	return g.Move(source, plan)
}
