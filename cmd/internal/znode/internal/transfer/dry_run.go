package transfer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/ops/backup"
)

// With opts.DryRun, [Copy] and [Move] write no files and pass each step to opts.Report. To suppress znode
// writes, the caller must also set [mutation.Gate.DryRun].

// dryRunLocal is the dry run of writeLocal. It reports the destination as @NAME, followed by the files that
// would change in an existing export directory.
func dryRunLocal(ctx context.Context, to location.Location, tree backup.Tree, overwrite bool, report func(backup.Step)) error {
	if isDirectory(to) {
		return dryRunDirectory(ctx, to, tree, overwrite, report)
	}

	_, err := os.Stat(to.Path)
	switch {
	case err != nil:
		report(backup.Step{Action: backup.Create, Path: "@" + to.Path})
		return nil
	case !overwrite:
		return fileExistsError(to)
	}

	next := sha256.New()
	if _, err := writeExport(ctx, to, tree, next, nil); err != nil {
		return err
	}
	if !bytes.Equal(next.Sum(nil), hashFile(to.Path)) {
		report(backup.Step{Action: backup.Change, Path: "@" + to.Path})
	}
	return nil
}

// hashFile returns the SHA-256 of a regular file, or nil.
func hashFile(name string) []byte {
	if !hasContent(name) {
		return nil
	}

	f, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer f.Close()

	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return nil
	}
	return sum.Sum(nil)
}

func dryRunDirectory(ctx context.Context, to location.Location, tree backup.Tree, overwrite bool, report func(backup.Step)) error {
	changes, err := backup.PreviewFolder(ctx, localfile.ResolveSymlinks(to.Path), tree, overwrite)
	if err != nil || len(changes) == 0 {
		return directoryFailure(to, tree, overwrite, err)
	}

	name := "@" + strings.TrimSuffix(to.Path, "/") + "/"
	if slices.Contains(changes, folder.Change{Action: "create", File: folder.Owner}) {
		report(backup.Step{Action: backup.Create, Path: name})
		files := slices.DeleteFunc(changes, func(c folder.Change) bool { return folder.IsRecord(c.File) })
		to.Notice(fmt.Sprintf("%s would be a new export directory; znode files in it: %d", name, len(files)))
		return nil
	}

	report(backup.Step{Action: backup.Change, Path: name})
	actions := map[string]backup.Action{"create": backup.Create, "replace": backup.Change, "delete": backup.Delete}
	for _, c := range changes {
		report(backup.Step{Action: actions[c.Action], Path: name + c.File})
	}
	return nil
}

// directoryFailure explains why an export directory was not written. It returns nil if err is nil.
func directoryFailure(s location.Location, tree backup.Tree, overwrite bool, err error) error {
	if errors.Is(err, folder.ErrExists) && !overwrite && exportRoot(s.Path) == tree.Root() {
		return s.FailWithFlagHint("", err, "overwrite", "replaces the contents of the directory, and deletes files that are not in the source; use it with --dry-run to preview the changes")
	}
	return localfile.WriteError(s.Path, err)
}

// reportDeletions reports the znodes that a move deletes at its source, parents first.
func reportDeletions(ctx context.Context, source *backup.Move, report func(backup.Step)) error {
	for n, err := range source.Nodes(ctx) {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		report(backup.Step{Action: backup.Delete, Path: n.Path})
	}
	return nil
}
