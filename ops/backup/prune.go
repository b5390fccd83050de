package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// findZnodesToPrune finds the znodes that exist at the destination but not in the source. It keeps the
// descendants of znodes that are unreadable on either side. It also keeps ephemeral znodes, which belong to
// their sessions, and their ancestors. A placeholder znode, which zooctl creates to keep a container
// non-empty, is deleted only with its parent.
func (i *importer) findZnodesToPrune(ctx context.Context, known pathIndex, denied []string) error {
	leftOut, err := parseSubtrees(i.sourceIgnored)
	if err != nil {
		return fmt.Errorf("%w: ignored: %w", ErrFormat, err)
	}

	kept := make(map[string]bool)
	unknown := make(map[string]bool)
	for _, p := range denied {
		unknown[p] = true
	}

	var all []ops.Entry
	// Some servers show the Stat of an unreadable znode, so only reading the data finds them all.
	for n, err := range withProgress(i.conn.Scan(ctx, i.root, ops.ScanOptions{Data: true, HidePlaceholders: true}), i.Progress, "read") {
		if errors.Is(err, ops.ErrNoNode) {
			break
		} else if err != nil {
			return err
		}

		if i.conn.IsReserved(n.Path) && !i.conn.IsReserved(i.root) {
			continue
		}
		if unknown[ops.Parent(n.Path)] && n.Path != i.root {
			unknown[n.Path] = true
		}
		if _, ok := known.find(n.Path); ok {
			continue
		}

		original := absolutePath(relativePath(n.Path, i.root), i.tree.Root())
		spared := i.ignored.covers(n.Path) || unknown[n.Path] || leftOut.covers(original)
		if n.Err != nil && !spared {
			i.failures = append(i.failures, &ops.Error{Op: "get", Path: n.Path, Err: n.Err})
		}
		if spared || n.Err != nil || n.Stat.EphemeralOwner != 0 {
			for p := n.Path; !kept[p] && p != i.root; p = ops.Parent(p) {
				kept[p] = true
			}
			continue
		}
		all = append(all, ops.Entry{Path: n.Path, Stat: new(n.Stat)})
	}

	for _, e := range all {
		if !kept[e.Path] {
			if len(i.tasks) == 0 || (len(i.tasks) == 1 && i.RefuseEmpty) {
				return errtext.New(ErrEmpty, "refusing to prune: the source is empty, and everything below %s would be deleted", i.root)
			}
			parent := ops.Parent(e.Path)
			if at, ok := known.find(parent); ok && i.tasks[at].missingPerms&wire.PermDelete != 0 {
				return &ops.Error{Op: "import", Path: parent, Err: fmt.Errorf("%w: cannot delete its children", ErrLockedOut)}
			}

			i.toPrune = append(i.toPrune, e)
			i.counts[Delete]++
			if i.Report != nil {
				i.Report(Step{Action: Delete, Path: e.Path})
			}
		}
	}
	return nil
}

// prune deletes the znodes that the tree does not have, children first.
func (i *importer) prune(ctx context.Context) error {
	if len(i.toPrune) == 0 {
		return nil
	}
	err := deleteUnchanged(ctx, i.conn, i.toPrune, i.Progress)
	if kept, ok := errors.AsType[ops.Failures](err); ok {
		i.failures = append(i.failures, kept...)
		return nil
	}
	return err
}

// deleteUnchanged deletes znodes at the versions in entries. A znode that has changed is kept and reported
// with [ErrConflict].
func deleteUnchanged(ctx context.Context, c *ops.Conn, entries []ops.Entry, p Progress) error {
	err := ops.Retry(ctx, ops.Transient, func() error {
		_, err := c.DeleteUnchanged(ctx, entries, ops.RemoveOptions{Progress: deleteProgress(p)})
		return err
	})

	kept, ok := errors.AsType[ops.Failures](err)
	if !ok {
		return err
	}

	others := slices.DeleteFunc(slices.Clone(kept), func(e *ops.Error) bool { return errors.Is(e.Err, ops.ErrNotEmpty) })
	if len(others) > 0 { // omit ancestors that failed only because a descendant remains
		kept = others
	}

	for _, e := range kept {
		if errors.Is(e.Err, ops.ErrNotEmpty) || errors.Is(e.Err, ops.ErrBadVersion) {
			e.Err = ErrConflict
		}
	}
	return kept
}
