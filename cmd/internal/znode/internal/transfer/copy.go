// Package transfer copies, moves and exports subtrees.
package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const copyFromDisk hints.Hint = "you can only read from it, as in `zooctl cp disk:{dir} TO`"

// KeepOrOverwrite is the hint for existing znodes that differ from the source of a copy.
const KeepOrOverwrite hints.Hint = "use --keep-existing to create only the missing znodes, or --overwrite to also update the znodes that differ; add --dry-run to preview the changes"

// CopyResult holds the znode counts of a finished copy.
type CopyResult struct {
	Created   int `json:"created"`
	Changed   int `json:"changed"`
	Unchanged int `json:"unchanged"`

	// DeletedFiles is the number of files deleted from an export directory, including unrelated files.
	DeletedFiles int `json:"deleted_files,omitempty"`

	// Flaw is a non-fatal error: some znodes were unreadable, the source had no consistent state, or it does not match
	// its digests.
	Flaw error `json:"-"`

	// Kept is set if the copy is mixed, and was therefore saved beside an existing destination.
	Kept bool `json:"-"`

	LostCounters mutation.LostCounters `json:"-"`
}

func (r CopyResult) String() string {
	return fmt.Sprintf("created %d, changed %d, unchanged %d", r.Created, r.Changed, r.Unchanged)
}

// Copy copies the tree at from to the location to, skipping the parts selected by ignore. It never deletes a
// znode.
func Copy(ctx context.Context, from, to location.Location, ignore backup.Ignore, opts backup.ImportOptions) (CopyResult, error) {
	if err := cmp.Or(checkWritable(to), from.CheckAtFlag(from)); err != nil {
		return CopyResult{}, err
	}

	if err := rejectDownload(ctx, from, to); err != nil {
		return CopyResult{}, err
	}

	tree, closeTree, err := from.Snapshot(ctx, to, ignore)

	var mixed, diverged error
	if to.IsLocal() {
		mixed, err = from.SplitUnstable(err)
	}

	// Accept a diverged source for a local copy. Writing a new file is harmless, and this may be the only data left.
	if location.IsDiverged(err) && to.IsLocal() {
		diverged, err = err, nil
	}
	tree, closeTree, err = location.RejectDiverged(tree, closeTree, err)
	unread, partial := errors.AsType[ops.Failures](err)
	if err != nil && !partial {
		return CopyResult{}, err
	}
	defer closeTree()

	var n CopyResult
	switch {
	case to.Znode:
		n, err = copyToSubtree(ctx, to, tree, opts)
	case mixed != nil && opts.Overwrite && holdsBackup(to.Path):
		to.Warn(DescribeKept(to.Path))
		to.Marked = !isDirectory(to)
		to.Path = unstableName(to.Path)
		n, err = copyToLocal(ctx, to, tree, opts)
		n.Kept = true
	default:
		if err = checkLocalCopy(ctx, from, to, tree, opts.Overwrite, diverged); err == nil {
			n, err = copyToLocal(ctx, to, tree, opts)
		}
		err = explainUnfinishedMove(from, to, err)
	}
	if more, partial := errors.AsType[ops.Failures](err); partial {
		unread = append(unread, more...)
	} else if err != nil {
		return CopyResult{}, err
	}

	copied := "copied to " + describeLocation(to)
	if len(unread) > 0 {
		copied = "only partly " + copied
	}
	switch {
	case opts.DryRun:
	case n.DeletedFiles > 0:
		to.Notice(fmt.Sprintf("%s; files deleted there: %d", copied, n.DeletedFiles))
	case from.Znode && n.Created+n.Changed+n.Unchanged == 1 && looksLikeLocalFile(to):
		to.Notice(copied + "; to save only the value in a plain file, redirect the output of the get command")
	default:
		to.Notice(copied)
	}

	n.Flaw = WorstFlaw(to.Warn, mixed, cmp.Or(diverged, unread.OrNil()))
	return n, nil
}

// explainUnfinishedMove replaces the --overwrite hint if the destination holds the only copy of znodes from
// an unfinished move.
func explainUnfinishedMove(from, to location.Location, err error) error {
	if bad, ok := errors.AsType[*failure.Failure](err); ok && bad.HintFlag == "overwrite" && loadMoveRecord(from, to).Copied {
		bad.Hint, bad.HintFlag = finishMove.With(moveArguments(from, to, backup.ImportOptions{})), ""
	}
	return err
}

// describeLocation describes a location for messages, including its kind. The kind may surprise the user: a shell
// expands ~/backup to an absolute path, which zooctl treats as a znode.
func describeLocation(s location.Location) string {
	switch {
	case s.IsLocal() && isDirectory(s):
		return "the local directory " + s.Path
	case s.IsLocal():
		return "the local file " + s.Path + ", as an export"
	}

	text := "the znode " + s.Path
	if g, err := s.Ensemble.Gate(); err == nil {
		text += " in " + g.Ensemble.Name
	}
	if looksLikeLocalFile(s) {
		text += fmt.Sprintf("; a local folder is written as @%s/", s.Arg)
	}
	return text
}

// looksLikeLocalFile reports whether s is local, or is a znode whose parent path is also a local directory.
func looksLikeLocalFile(s location.Location) bool {
	info, err := os.Stat(filepath.Dir(s.Arg))
	return s.IsLocal() || (err == nil && info.IsDir() && ops.Parent(s.Path) != "/" && s.Arg == s.Path)
}

// checkWritable rejects a data directory, and a subtree whose safeguards forbid writing.
func checkWritable(s location.Location) error {
	switch {
	case s.Disk != "":
		return s.UsageErrorf("cannot write to disk:DIR, which is the data directory of a ZooKeeper server: %s", copyFromDisk.With(s.Disk))
	case s.Znode:
		return s.Ensemble.CheckSafeguards()
	}
	return nil
}

// checkLocalCopy returns an error if tree must not be written to the local destination.
func checkLocalCopy(ctx context.Context, from, to location.Location, tree backup.Tree, overwrite bool, diverged error) error {
	// Output to a stream cannot be taken back, and only the end of an export shows that it is mixed.
	if _, isStream := localfile.Descriptor(to.Path); isStream && from.IsLocal() {
		if _, _, err := countIncompleteZnodes(ctx, tree); err != nil {
			return err
		}
	}

	if overwrite {
		return checkReplacement(ctx, from, to, tree, diverged)
	}
	return nil
}

func copyToLocal(ctx context.Context, to location.Location, tree backup.Tree, opts backup.ImportOptions) (CopyResult, error) {
	if opts.DryRun {
		return CopyResult{}, dryRunLocal(ctx, to, tree, opts.Overwrite, opts.Report)
	}

	var refreshed *CopyResult
	if opts.Overwrite && isDirectory(to) && hasEntries(to.Path) {
		n, err := countDirectoryChanges(ctx, to, tree)
		if err != nil {
			return CopyResult{}, err
		}
		refreshed = &n
	}

	written, err := writeLocal(ctx, to, tree, opts.Overwrite)
	if err != nil {
		return CopyResult{}, err
	}

	WarnOfHiddenHashes(to.Warn, written)
	if written.Denied > 0 {
		to.Notice(fmt.Sprintf("the copy in '%s' lacks %s that could not be read; any descendants are missing too", to.Path, mutation.FormatZnodeCount(written.Denied)))
	}

	if refreshed != nil {
		return *refreshed, nil
	}
	return CopyResult{Created: written.Znodes - written.Denied}, nil
}

func copyToSubtree(ctx context.Context, to location.Location, tree backup.Tree, opts backup.ImportOptions) (CopyResult, error) {
	plan, err := planSubtree(ctx, to, tree, opts)
	if err != nil {
		return CopyResult{}, addParentHint(ctx, to, tree, err)
	}

	n := plan.Counts()
	err = plan.Run(false)
	return CopyResult{Created: n[backup.Create], Changed: n[backup.Change], Unchanged: n[backup.Keep] + n[backup.Finish], LostCounters: plan.LostCounters}, err
}

// addParentHint replaces the --overwrite hint if the destination differs and has unrelated children. The user
// probably meant it as the parent of the copy.
func addParentHint(ctx context.Context, to location.Location, tree backup.Tree, failed error) error {
	bad, differs := errors.AsType[*backup.DiffersError](failed)
	if !differs || bad.Path != to.Path || tree.Root() == "/" || ops.Base(tree.Root()) == ops.Base(to.Path) {
		return failed
	}

	conn, err := to.Ensemble.Conn(ctx)
	if err != nil {
		return failed
	}
	if child, _, _ := compareChildren(ctx, conn, to.Path, tree); child == "" { // child is also empty after an error
		return failed
	}

	below := strings.TrimSuffix(to.Arg, "/") + "/" + ops.Base(tree.Root())
	return to.Fail(to.Path, differsFromSourceError(bad), "to copy into "+to.Path+", specify "+below+" as the destination; to change "+to.Path+" itself, add --overwrite")
}

// differsFromSourceError rewords bad to say "the source" instead of "the file".
func differsFromSourceError(bad *backup.DiffersError) error {
	return errtext.New(bad, "%s", strings.TrimSuffix(bad.Error(), "the file")+"the source")
}

// planSubtree plans the writes that make the live subtree s match tree.
func planSubtree(ctx context.Context, s location.Location, tree backup.Tree, opts backup.ImportOptions) (*mutation.Plan, error) {
	g, err := s.Ensemble.Gate()
	if err != nil {
		return nil, err
	}
	conn, err := s.Ensemble.Conn(ctx)
	if err != nil {
		return nil, err
	}

	opts.Path = s.Path
	plan, err := g.NewPlan(ctx, conn, tree, opts, opts.Report)
	if bad, differs := errors.AsType[*backup.DiffersError](err); differs {
		err = &failure.Failure{Op: s.Command, Path: s.Path, Err: differsFromSourceError(bad), Hint: KeepOrOverwrite.With(), HintFlag: "keep-existing"}
	}
	return plan, err
}
