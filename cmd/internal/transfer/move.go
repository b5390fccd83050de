package transfer

import (
	"context"

	"github.com/zooctl/zooctl/cmd/internal/gate"
	"github.com/zooctl/zooctl/cmd/internal/localfile"
	"github.com/zooctl/zooctl/cmd/internal/side"
	"github.com/zooctl/zooctl/internal/zpath"
	"github.com/zooctl/zooctl/ops/backup"
)

// Move copies a subtree and deletes it, if possible at once. It returns the number of znodes.
func Move(ctx context.Context, from, to side.Side, opts backup.ImportOptions) (int, error) {
	if err := checkMove(from, to); err != nil {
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
	return source.Len(), moveToLocal(to, g, source)
}

func checkMove(from, to side.Side) error {
	switch {
	case from.Local():
		return from.UsageErrorf("%s is not a subtree of an ensemble: 'cp' copies files and folders", from.Arg)
	case to.Znode && from.Ensemble == to.Ensemble && zpath.Within(to.Path, from.Path):
		return from.UsageErrorf("%s cannot move into itself", from.Path)
	}
	if err := checkWritable(from); err != nil {
		return err
	}
	return checkWritable(to)
}

func moveToLocal(to side.Side, g *gate.Gate, source *backup.Move) error {
	return g.MoveOut(source, to.Path, func(ctx context.Context) error {
		if _, err := writeLocal(ctx, to, source, false); err != nil {
			return err
		}
		return localfile.NotWritten(to.Path, localfile.Sync(to.Path)) // they are about to be the only copy
	})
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
	plan, err := planSubtree(ctx, to, source, opts)
	if err != nil {
		return err
	}
	return g.Move(source, plan)
}
