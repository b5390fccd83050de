package mutation

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// This file implements --dry-run for deletions. It selects znodes with the same code as a real deletion, then
// predicts from one batch of reads which deletions the servers would accept. Running the real deletion code
// against a dryrun.Log, as other commands do, would need a round trip per znode.

// PreviewRemove returns the znodes that [Gate.Remove] would try to delete, and the failures that reads can
// predict.
func (g *Gate) PreviewRemove(patterns []string, opts ops.RemoveOptions) (targets []ops.Entry, err error) {
	r := &removal{gate: g, opts: opts}
	err = g.Do(func(ctx context.Context, conn *ops.Conn) error {
		if err := r.selectRoots(ctx, conn, patterns); err != nil {
			return err
		}

		if opts.Recursive {
			targets, err = collectDeletable(conn, find.Subtrees(ctx, conn, r.roots, ops.ScanOptions{}, &r.failures))
			g.warnOfRestrictedParents(ctx, conn, dryrun.Delete, entryPaths(targets))
			return r.failures.AddAll(err)
		}

		g.warnOfRestrictedParents(ctx, conn, dryrun.Delete, r.roots)
		found, err := conn.ReadAll(ctx, r.roots, ops.Want{Stat: true, HidePlaceholders: true})
		if err != nil {
			return err
		}

		deletedChildren := make(map[string]int32)
		for i, path := range r.roots { // children come first
			if err := predictDeleteError(found[i], r.version(), deletedChildren[path]); err != nil {
				r.failures = append(r.failures, &ops.Error{Op: "rm", Path: path, Err: err})
				continue
			}
			if !recipelayout.IsPlaceholder(path) {
				deletedChildren[ops.Parent(path)]++
			}
			targets = append(targets, ops.Entry{Path: path})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	return targets, r.failures.OrNil()
}

// predictDeleteError returns the error with which a server would reject the deletion of a znode, or nil.
func predictDeleteError(f ops.Found, version, deletedChildren int32) error {
	switch {
	case errors.Is(f.Err, ops.ErrNoAuth): // deletion depends only on the parent's ACL
		return nil
	case f.Err != nil:
		return f.Err
	case version != ops.Any && version != f.Stat.Version:
		return ops.ErrBadVersion
	case f.Stat.NumChildren > deletedChildren:
		return ops.ErrNotEmpty
	}
	return nil
}

// PreviewDeleteFound returns the znodes that [Gate.DeleteFound] would delete.
func (g *Gate) PreviewDeleteFound(patterns []string, filter *find.Filter, noPreserveRoot bool) (targets []ops.Entry, err error) {
	var failures ops.Failures
	err = g.Do(func(ctx context.Context, conn *ops.Conn) (err error) {
		targets, failures, err = g.selectForDeletion(ctx, conn, patterns, filter, noPreserveRoot)
		if err == nil && filter.SelectsSubtrees() {
			targets, err = collectDeletable(conn, find.Subtrees(ctx, conn, entryPaths(targets), ops.ScanOptions{Stat: true}, &failures))
		}
		g.warnOfRestrictedParents(ctx, conn, dryrun.Delete, entryPaths(targets))
		return err
	})
	if err != nil {
		return nil, err
	}

	var deleted []ops.Entry
	deletedChildren := make(map[string]int32)
	for _, v := range slices.Backward(targets) { // children first, as in the real deletion
		if v.Stat != nil && v.Stat.NumChildren > deletedChildren[v.Path] {
			g.Notice(v.Path + " would stay, because it has children that are not deleted")
			continue
		}
		deletedChildren[ops.Parent(v.Path)]++
		deleted = append(deleted, v)
	}

	slices.Reverse(deleted)
	return deleted, failures.OrNil()
}

func entryPaths(entries []ops.Entry) []string {
	paths := make([]string, len(entries))
	for i, e := range entries {
		paths[i] = e.Path
	}
	return paths
}
