package transfer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/gate"
	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/data/side"
	"github.com/zooctl/zooctl/internal/advice"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/internal/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const (
	copyLocal advice.Hint = "`zooctl cp {from} {to}` copies files and folders"
	moveBelow advice.Hint = "`zooctl mv {from} {below}` moves the znode below it; `zooctl cp {from} {to}` merges the two"
)

// Move copies a subtree and deletes it, if possible at once. It returns the number of znodes.
func Move(ctx context.Context, from, to side.Side, opts backup.ImportOptions) (int, error) {
	if err := checkMove(from, to, opts.DryRun); err != nil {
		return 0, err
	}
	g, err := from.Ensemble.Gate()
	if err != nil {
		return 0, err
	}
	conn, err := from.Ensemble.Conn(ctx)
	if err != nil {
		return 0, err
	}
	f, err := localfile.Temporary()
	if err != nil {
		return 0, localfile.NotWritten("the copy of "+from.Path, err)
	}
	defer f.Close()
	bar := from.Progress("exported", 0)
	source, err := backup.NewMove(ctx, conn, from.Path, f, bar.Show)
	bar.Stop()
	if err != nil {
		return 0, localfile.NotWritten("the copy of "+from.Path, err)
	}
	from.WarnOfQuotas(ctx, conn, from.Path)
	if to.Znode {
		return source.Len(), moveToSubtree(ctx, from, to, g, source, opts)
	}
	if opts.DryRun {
		if !holdsAll(ctx, to.Path, source) {
			err = previewLocal(to, source, opts)
		}
		return source.Len(), previewDeletion(ctx, source, opts, err)
	}
	return source.Len(), moveToLocal(to, g, source)
}

func checkMove(from, to side.Side, dryRun bool) error {
	switch {
	case from.Local():
		return from.UsageErrorf("%s is not a subtree of an ensemble: %s", from.Arg, copyLocal.With(from.Arg, to.Arg))
	case from.Znode && to.Znode && from.Ensemble == to.Ensemble && zpath.Within(to.Path, from.Path):
		return from.UsageErrorf("%s cannot move into itself", from.Path)
	}
	if err := checkWritable(from, dryRun); err != nil {
		return err
	}
	return checkWritable(to, dryRun)
}

func moveToLocal(to side.Side, g *gate.Gate, source *backup.Move) error {
	stored := false
	err := g.MoveOut(source, to.Path, func(ctx context.Context) error {
		if !holdsAll(ctx, to.Path, source) { // as after an interruption
			if _, err := writeLocal(ctx, to, source, false); err != nil {
				return err
			}
		}
		err := localfile.Sync(to.Path) // it is about to be the only copy
		stored = err == nil
		return localfile.NotWritten(to.Path, err)
	})
	if err != nil && stored {
		to.Notice(fmt.Sprintf("keep %s: it is complete, and the only copy of what mv has deleted from %s so far", to.Path, source.Root()))
	}
	return err
}

// moveToSubtree moves a subtree within its ensemble or to another one.
func moveToSubtree(ctx context.Context, from, to side.Side, g *gate.Gate, source *backup.Move, opts backup.ImportOptions) error {
	target, err := to.Ensemble.Conn(ctx)
	if err != nil {
		return err
	}
	if overlap, err := source.Overlaps(ctx, target, to.Path); overlap {
		return to.UsageErrorf("%s and %s overlap: move the subtree to a third path first", from.Path, to.Path)
	} else if err != nil {
		return err
	}
	stranger, err := otherChild(ctx, target, to.Path, source)
	if err != nil {
		return err
	}
	plan, err := planSubtree(ctx, to, source, opts)
	_, differs := errors.AsType[*backup.DiffersError](err)
	if stranger != "" && (differs || (err == nil && !isInterrupted(ctx, from, source, plan))) {
		return refuseMerge(from, to, stranger)
	}
	if opts.DryRun {
		return previewDeletion(ctx, source, opts, err)
	}
	if err == nil {
		err = g.Move(source, plan)
	}
	if err == nil {
		to.Notice(fmt.Sprintf("moved %s to %s", gate.Znodes(source.Len()), describe(to)))
	}
	return err
}

// otherChild returns the name of a child of the znode at path that the root of source lacks, or "".
func otherChild(ctx context.Context, conn *ops.Conn, path string, source backup.Tree) (string, error) {
	found, err := conn.ReadAll(ctx, []string{path}, ops.Want{Children: true})
	if err != nil || len(found[0].Children) == 0 { // the plan reports a znode that cannot be read
		return "", err
	}
	own := make(map[string]bool)
	for n, err := range source.Nodes(ctx) {
		if err != nil {
			return "", err
		}
		if ops.Parent(n.Path) == source.Root() {
			own[ops.Base(n.Path)] = true
		}
	}
	if others := slices.DeleteFunc(found[0].Children, func(name string) bool { return own[name] }); len(others) > 0 {
		return slices.Min(others), nil
	}
	return "", nil
}

// isInterrupted reports whether the source looks like what an earlier mv has copied and not deleted yet.
func isInterrupted(ctx context.Context, from side.Side, source *backup.Move, plan *gate.Plan) bool {
	if plan.Changes() > 0 || source.Len() > 1 {
		return plan.Changes() == 0
	}
	conn, err := from.Ensemble.Conn(ctx)
	if err != nil {
		return false
	}
	stat, err := conn.Stat(ctx, from.Path)
	return err == nil && stat.Cversion > 0 // it has had children
}

func refuseMerge(from, to side.Side, child string) error {
	below := strings.TrimSuffix(to.Arg, "/") + "/" + ops.Base(from.Path)
	err := errtext.New(ops.ErrNodeExists, "it has other children, such as %s, and TO is the new path of the znode itself", child)
	return to.Fail(to.Path, err, moveBelow.With(from.Arg, below, to.Arg))
}
