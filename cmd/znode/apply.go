package znode

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// applyCounts is the result of apply in JSON and YAML: numbers of znodes.
type applyCounts struct {
	Created int `json:"created"`
	Changed int `json:"changed"`
	Deleted int `json:"deleted"`
}

func appliedOf(n backup.Counts) applyCounts {
	return applyCounts{n[backup.Create], n[backup.Change], n[backup.Delete]}
}

func (n applyCounts) String() string {
	return fmt.Sprintf("created %d, changed %d, deleted %d", n.Created, n.Changed, n.Deleted)
}

func newApply(a *cli.App) *cobra.Command {
	var w applyFlags
	var watch bool
	cmd := &cobra.Command{
		Use:   "apply FILE|DIR|- [PATH]",
		Short: "Make the ensemble match an exported file or a folder",
		Long: `Apply makes the znodes at PATH match those of an exported file or a folder, perhaps in git: it
does what 'plan' shows. On a terminal it shows the plan and asks first, unless --yes is given.
Only --prune deletes znodes, and never ephemeral ones.

A znode is changed or deleted only in the version that was compared. If another client, or another
apply, has written it meanwhile, apply stops with 65 and leaves it as it is. After an interruption
or a failure, the same command continues. 'undo' restores what was there before.

With --watch, apply goes on until it is ended: it puts back what other clients change, and applies
what changes in the file or folder. It keeps trying if there is no server or the file is wrong.`,
		Example: `  zooctl apply conf/ /app --prune
  zooctl apply app.yaml --watch --yes`,
		GroupID:           cli.GroupZnode,
		Annotations:       cli.AsksItself(cli.Writes(73)),
		Args:              cli.Between(1, 2),
		ValidArgsFunction: completeFileAndPath(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := w.parse(a, cmd, args); err != nil {
				return err
			}
			if watch && w.file == "-" {
				return cli.Misused(cmd, "--watch needs a file or folder, not stdin")
			}
			if watch {
				return w.keep(a, cmd)
			}
			n, err := w.apply(a, cmd, a.Answerable && !a.Yes)
			if _, partial := errors.AsType[ops.Failures](err); err != nil && !partial {
				return err
			}
			if printed := a.Print(render.Text{Text: n.String(), Value: n}); err == nil {
				err = printed
			}
			return err
		},
	}
	w.add(cmd)
	cmd.Flags().BoolVar(&watch, "watch", false, "keep running, and apply every change of the ensemble or the files")
	return cmd
}

// apply makes the ensemble like the tree, perhaps after a question.
func (w *applyFlags) apply(a *cli.App, cmd *cobra.Command, ask bool) (applyCounts, error) {
	tree, closeTree, err := w.open(a, cmd)
	if err != nil {
		return applyCounts{}, err
	}
	defer closeTree()
	var plan *undoablePlan
	err = a.Do(cmd, func(ctx context.Context, conn *ops.Conn) (err error) {
		if !ask {
			plan, err = newUndoablePlan(ctx, a, conn, tree, w.opts, nil)
			return err
		}
		shown := *a
		shown.Out = a.Err // stdout is for the answer
		shown.Output = "text"
		plan, err = w.review(ctx, &shown, conn, tree)
		return err
	})
	if err != nil {
		return applyCounts{}, err
	}
	n := appliedOf(plan.Counts())
	if ask && changesOf(plan.Counts()) > 0 {
		question := fmt.Sprintf("apply creates %d, changes %d and deletes %d znodes in %s.", n.Created, n.Changed, n.Deleted, a.Line.Target.Name())
		if err := plan.undoError(); err != nil {
			question += " This cannot be undone: " + err.Error() + "."
		}
		if err := a.Confirm(cmd.Context(), question); err != nil {
			return applyCounts{}, err
		}
	}
	err = a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error { return plan.run(ctx, a, cmd, conn) })
	if _, partial := errors.AsType[ops.Failures](err); err != nil && !partial {
		return applyCounts{}, err
	}
	return n, err
}
