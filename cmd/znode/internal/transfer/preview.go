package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/data/side"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/folder"
)

// With opts.DryRun, [Copy] and [Move] write nothing, and give each step to opts.Report. They fail as the real
// command would, except that no guard applies.

// previewLocal reports the file or folder that writeLocal would write, as @NAME.
func previewLocal(to side.Side, tree backup.Tree, opts backup.ImportOptions) error {
	step := backup.Step{Action: backup.Create, Path: "@" + to.Path}
	_, err := os.Stat(to.Path)
	switch {
	case isFolder(to):
		step.Path = strings.TrimSuffix(step.Path, "/") + "/"
		entries, _ := os.ReadDir(to.Path) // none if it is missing
		if !slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !strings.HasPrefix(e.Name(), ".git") }) {
			break
		}
		if !opts.Overwrite || storedRoot(to.Path) != tree.Root() {
			return folderFailure(to, tree, opts.Overwrite, fmt.Errorf("%s: %w", to.Path, folder.ErrExists))
		}
		step.Action = backup.Change
	case err == nil && !opts.Overwrite:
		return fileExists(to)
	case err == nil:
		step.Action = backup.Change
	}
	opts.Report(step)
	return nil
}

// folderFailure explains why a folder was not written. It returns nil for nil.
func folderFailure(s side.Side, tree backup.Tree, overwrite bool, err error) error {
	if errors.Is(err, folder.ErrExists) && !overwrite && storedRoot(s.Path) == tree.Root() {
		return s.FailWithoutFlag("", err, "overwrite", "makes it like the source")
	}
	return localfile.NotWritten(s.Path, err)
}

// previewDeletion reports the znodes that a move deletes at its source, unless the move has failed before.
func previewDeletion(ctx context.Context, source *backup.Move, opts backup.ImportOptions, failed error) error {
	if failed != nil {
		return failed
	}
	for n, err := range source.Nodes(ctx) {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		opts.Report(backup.Step{Action: backup.Delete, Path: n.Path})
	}
	return nil
}
