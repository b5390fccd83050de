package transfer

import (
	"context"
	"crypto/sha256"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// KeepEarlierCopy is the hint shown when a copy with unreadable znodes would replace an earlier copy.
const KeepEarlierCopy hints.Hint = "export to a new name, or use --auth to get read access; do not delete {file}, because it may be the only backup of the unreadable data"

const restoreEarlierCopy hints.Hint = "if the znodes were lost, run `zooctl import {file}` to restore them; if the subtree is meant to be empty, specify a new name or delete the export first"

// openExistingExport opens an existing export file or directory. It returns a nil tree for anything else, including
// pipes and devices.
func openExistingExport(name string) (tree backup.Tree, closeTree func()) {
	info, err := os.Stat(name)
	switch {
	case err != nil:
	case info.IsDir():
		if dir, err := backup.OpenFolder(name, backup.FolderOptions{MaxValue: math.MaxInt32}); err == nil {
			return dir, dir.Close
		}
	case info.Mode().IsRegular():
		f, err := os.Open(name)
		if err != nil {
			break
		}
		closeFile := func() { _ = f.Close() }
		if file, err := backup.OpenFileLimit(f, math.MaxInt32); err == nil {
			return file, closeFile
		}
		closeFile()
	}
	return nil, func() {}
}

// exportRoot returns the znode path recorded in an export file or directory, or "" if name is not an export.
func exportRoot(name string) string {
	tree, closeTree := openExistingExport(name)
	defer closeTree()
	if tree == nil {
		return ""
	}
	return tree.Root()
}

// hasContent reports whether name is a non-empty file or an export directory.
func hasContent(name string) bool {
	info, err := os.Stat(name)
	return err == nil && ((info.Mode().IsRegular() && info.Size() > 0) || (info.IsDir() && exportRoot(name) != ""))
}

// countIncompleteZnodes counts the znodes of a tree that were unreadable, and those with a hidden password hash in their
// ACL.
func countIncompleteZnodes(ctx context.Context, tree backup.Tree) (denied, hidden int, err error) {
	for n, err := range tree.Nodes(ctx) {
		if err != nil {
			return 0, 0, err
		}
		if n.Denied {
			denied++
		}
		if slices.ContainsFunc(n.ACL, backup.IsHidden) {
			hidden++
		}
	}
	return denied, hidden, nil
}

// hasAllHashes reports whether name is an existing export whose ACLs include every password hash. Servers
// hide the hashes from sessions without the admin permission.
func hasAllHashes(ctx context.Context, name string) bool {
	tree, closeTree := openExistingExport(name)
	defer closeTree()
	if tree == nil {
		return false
	}
	_, hidden, err := countIncompleteZnodes(ctx, tree)
	return err == nil && hidden == 0
}

// hashLossError returns the error for replacing a copy that has password hashes with a copy that lacks
// them.
func hashLossError(command, name string) error {
	err := errtext.New(ops.ErrNoAuth, "the existing export was not replaced, because the new export would have incomplete ACLs: the servers hide password hashes from this session")
	return &failure.Failure{Op: command, Path: name, Err: err, Hint: "specify a new file, or use --auth with an identity that has ADMIN permission"}
}

// hasChildren reports whether tree has a znode below its root that an import would restore.
func hasChildren(ctx context.Context, tree backup.Tree) bool {
	for n, err := range tree.Nodes(ctx) {
		if err == nil && n.Path != tree.Root() && !n.Omitted && !n.Ephemeral {
			return true
		}
	}
	return false
}

// storesChildren reports whether name is an existing export of root for which hasChildren is true.
func storesChildren(ctx context.Context, name, root string) bool {
	tree, closeTree := openExistingExport(name)
	defer closeTree()
	return tree != nil && tree.Root() == root && hasChildren(ctx, tree)
}

// childLossError returns the error for replacing a copy that has children with a copy that has none. The servers may
// have lost their data, and the old copy may be the only backup. ensembleFlags select the source in the hint.
func childLossError(command, name string, ensembleFlags ...string) error {
	err := errtext.New(failure.ErrInput, "the existing export was not replaced, because the source has no children")
	return &failure.Failure{Op: command, Path: name, Err: err, Hint: hints.WithTargetFlags(restoreEarlierCopy.With(hints.File(name)), ensembleFlags)}
}

// checkReplacement prevents an existing export from being replaced by a worse one. It returns an error if
// tree has unreadable znodes, or would lose all children or the password hashes. It also fails if diverged is set, which
// means that tree came from a data directory and does not match its digests.
func checkReplacement(ctx context.Context, from, to location.Location, tree backup.Tree, diverged error) error {
	if !hasContent(to.Path) {
		return nil
	}
	if diverged != nil {
		to.Notice(diverged.Error())
		return to.Fail(to.Path, errtext.New(failure.ErrInput, "the existing export was not replaced, because the source data directory may be corrupt: its znodes do not match the digests that the server recorded"), "specify a new file")
	}

	switch denied, hidden, err := countIncompleteZnodes(ctx, tree); {
	case err != nil:
		return err
	case denied > 0:
		err := errtext.New(ops.ErrNoAuth, "the existing export was not replaced, because %s of the source could not be read", mutation.FormatZnodeCount(denied))
		return to.Fail(to.Path, err, KeepEarlierCopy.With(to.Path))
	case !hasChildren(ctx, tree) && storesChildren(ctx, to.Path, tree.Root()):
		return childLossError(to.Command, to.Path, from.EnsembleFlags()...)
	case hidden > 0 && hasAllHashes(ctx, to.Path):
		return hashLossError(to.Command, to.Path)
	}
	return nil
}

// isMirrorOrSubdirectory reports whether a directory is a mirror or part of a larger export directory. Both drop
// znodes that are deleted at the source, immediately or at the next refresh, so neither can hold moved
// znodes.
func isMirrorOrSubdirectory(name string) bool {
	has := func(file string) bool {
		_, err := os.Stat(filepath.Join(name, file))
		return err == nil
	}
	info, err := os.Stat(name)
	return err == nil && info.IsDir() && (has(folder.Written) || !has(folder.Owner))
}

// containsWholeSource reports whether name is a copy of the same subtree that contains the current state of every source
// znode.
func containsWholeSource(ctx context.Context, name string, source backup.Tree) bool {
	stored, closeTree := openExistingExport(name)
	defer closeTree()
	if stored == nil || stored.Root() != source.Root() || isMirrorOrSubdirectory(name) {
		return false
	}

	type content struct {
		data     [sha256.Size]byte
		acl      []wire.ACL
		counters backup.Counters
	}
	contentOf := func(n backup.Node) content {
		if n.ACL == nil {
			n.ACL = wire.WorldACL()
		}
		return content{sha256.Sum256(n.Data), n.ACL, n.Counters}
	}

	missing := make(map[string]content)
	for n, err := range source.Nodes(ctx) {
		if err != nil {
			return false
		}
		missing[n.Path] = contentOf(n)
	}

	// Ignore stored counters of 0. A parent whose children have since been deleted reports counters that were
	// irrelevant, and so omitted, when it was stored.
	isBehind := func(stored, now int64) bool { return stored > 0 && stored < now }
	for n, err := range stored.Nodes(ctx) {
		if err != nil {
			return false
		}
		want, have := missing[n.Path], contentOf(n)
		behind := isBehind(have.counters.Sequence, want.counters.Sequence) || isBehind(have.counters.Version, want.counters.Version)
		if !n.Denied && !n.Omitted && !n.Ephemeral && !behind && have.data == want.data && backup.SameACL(have.acl, want.acl) {
			delete(missing, n.Path)
		}
	}

	return len(missing) == 0
}
