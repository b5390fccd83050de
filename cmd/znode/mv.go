package znode

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/journal"
)

func newMv(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "mv FROM TO",
		Short: "Move a subtree to another path, ensemble, file or folder",
		Long: `Mv moves a znode with all below it, with data and ACLs. TO is its new path, and not the znode to
put it into. If TO exists and differs, mv changes nothing and exits with 73.

Within an ensemble, a subtree of less than 256 KiB and 1000 znodes moves in one transaction: no client
sees a part of it. Otherwise mv copies the subtree first, and then deletes the znodes that have not
changed since; it names the others and exits with 65. After an interruption, the same command
continues.

FROM must be a subtree that does not overlap TO. Mv refuses one whose copy would be incomplete: with
ephemeral znodes, unreadable ones, or password hashes that the servers hide from this session.` + sidesHelp,
		Example: `  zooctl mv /app/old /app/new
  zooctl mv /app/retired @retired.yaml`,
		GroupID:     cli.GroupZnode,
		Annotations: cli.Writes(73),
		Args:        cli.Between(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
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
			n, err := move(ctx, cmd, from, to)
			if err != nil {
				return err
			}
			return a.Print(render.Silent{Value: removal{from.path, n}})
		},
	}
	return cmd
}

// move copies a subtree and deletes it, if possible at once. It returns the number of znodes.
func move(ctx context.Context, cmd *cobra.Command, from, to side) (int, error) {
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
	if to.znode {
		return source.Len(), moveToSubtree(ctx, cmd, from, to, conn, source)
	}
	if _, err := to.writeFile(ctx, cmd, source, false); err != nil {
		return 0, err
	}
	if err := syncFiles(to.path); err != nil { // they are about to be the only copy
		return 0, notWritten(to.path, err)
	}
	return source.Len(), saveAndDeleteSource(ctx, cmd, from, conn, source)
}

// moveToSubtree moves a subtree within its ensemble or to another one.
func moveToSubtree(ctx context.Context, cmd *cobra.Command, from, to side, conn *ops.Conn, source *backup.Move) error {
	target, err := to.app.Conn(ctx)
	if err != nil {
		return err
	}
	if overlap, err := source.Overlaps(ctx, target, to.path); overlap {
		return cli.Misused(cmd, "%s and %s overlap: move the subtree to a third path first", from.path, to.path)
	} else if err != nil {
		return err
	}
	plan, _, err := to.plan(ctx, cmd, source, backup.ImportOptions{})
	if err != nil {
		return err
	}
	if target != conn {
		if err := plan.run(ctx, to.app, cmd, target); err != nil {
			return err
		}
		return saveAndDeleteSource(ctx, cmd, from, conn, source)
	}
	if err := plan.undo.AddRemoval(ctx, conn, from.path); err != nil {
		return err
	}
	plan.save(ctx, from.app, cmd, conn)
	if moved, err := source.AtOnce(ctx, to.path); moved || err != nil {
		return err
	}
	if err := plan.write(ctx, from.app); err != nil {
		return err
	}
	return deleteSource(ctx, from.app, source)
}

// saveAndDeleteSource deletes a subtree that was copied to somewhere else, and keeps it for undo.
func saveAndDeleteSource(ctx context.Context, cmd *cobra.Command, from side, conn *ops.Conn, source *backup.Move) error {
	undo := &journal.Draft{}
	if err := undo.AddRemoval(ctx, conn, from.path); err != nil {
		return err
	}
	saveForUndo(from.app, cmd, from.path, undo)
	return deleteSource(ctx, from.app, source)
}

func deleteSource(ctx context.Context, a *cli.App, source *backup.Move) error {
	bar := a.Progress("deleted", source.Len())
	defer bar.Stop()
	return source.DeleteSource(ctx, bar.Show)
}
