package mutation

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/ops"
)

// Set updates the progress bar. done counts only the znodes deleted under the current root.
func (r *removal) Set(done int) { r.bar.Set(r.deleted + done) }

// deleteAll deletes the roots in two passes. The first pass shares transactions among the roots, and ignores
// the failures of single znodes. The second pass retries or reports each remaining root, so the results and
// errors keep the order of the roots.
func (r *removal) deleteAll(ctx context.Context, conn *ops.Conn) error {
	r.bar = r.gate.Progress("deleted", r.total)
	defer r.bar.Stop()

	first, err := r.deleteTogether(ctx, conn)
	for _, root := range r.roots {
		n := first.removed[root]
		if err == nil && !first.gone[root] {
			before := r.deleted
			err = r.deleteRoot(ctx, conn, root)
			n += r.deleted - before
			err = r.failures.AddAll(r.checkWinner(conn, root, n, err))
		}

		if n > 0 {
			r.markDeleted(root)
		}
		if err == nil || first.gone[root] {
			r.results = append(r.results, Removed{root, n})
		}
	}
	r.bar.Stop()

	if err != nil {
		// A refused command needs no mark. A saved entry stays, because a request may have been applied without a reply.
		if r.deleted == 0 && r.savedEntry.ID == 0 && isSubtreeRefusal(err) {
			r.gate.discardUndo(&r.change)
		}
		if r.deleted > 0 || (r.opts.Recursive && ctx.Err() != nil) {
			r.gate.reportPartialProgress(ctx, r.subject, display.CountPhrase(r.deleted, "znode", "deleted"), err)
		}
		return err
	}

	switch {
	case r.deleted == 0:
		r.gate.discardUndo(&r.change)
	case len(r.failures) > 0 || r.lostRoots:
		r.gate.saveUndo(&r.change)
	}

	if r.opts.Recursive {
		r.gate.reportPartialDeletion(r.subject, r.deleted, r.failures)
	}
	return r.failures.OrNil()
}

// markDeleted records that this command has deleted a znode at or below root.
func (r *removal) markDeleted(root string) {
	for path := root; !r.deletedBelow[path]; path = ops.Parent(path) {
		r.deletedBelow[path] = true
	}
}

// checkWinner returns the final error for a root. The deletion of the root has deleted n znodes and returned err.
//
// It does not matter who deletes the root itself, because the servers may delete a container as soon as this
// command has emptied it.
func (r *removal) checkWinner(conn *ops.Conn, root string, n int, err error) error {
	isUndeletable := root == "/" || conn.IsInternal(root)
	isGone := errors.Is(err, ops.ErrNoNode) || (err == nil && !isUndeletable)
	if !isGone {
		return err
	}
	if n > 0 || r.deletedBelow[root] {
		return nil
	}

	// Undo must not revert the other client's deletion.
	for _, e := range r.everSaved[root] {
		r.draft.CancelDeletion(e.Path)
		r.lostRoots = true
	}

	if !r.isLiteral[root] {
		return nil
	}
	return &ops.Error{Op: "rm", Path: root, Err: ops.ErrNoNode}
}

// reportPartialDeletion says how many znodes were deleted if others remain. The errors alone would suggest that
// nothing has changed.
func (g *Gate) reportPartialDeletion(subject string, deleted int, failures ops.Failures) {
	if deleted > 0 && slices.ContainsFunc(failures, func(e *ops.Error) bool { return !errors.Is(e, ops.ErrNoNode) }) {
		g.Warn(fmt.Sprintf("%s %s: %s, but others remain", g.Command, subject, display.CountPhrase(deleted, "znode", "deleted")))
	}
}

// deleteRoot deletes one root. It deletes znodes only at the versions saved in the undo journal, so that undo
// restores the latest data. If another client writes in between, it saves again and retries. If no undo data
// can be saved, it falls back to a plain removal.
func (r *removal) deleteRoot(ctx context.Context, conn *ops.Conn, root string) error {
	for attempt := 1; r.hasUndoData(); attempt++ {
		retry, err := r.deleteSavedVersions(ctx, conn, root)
		if !retry {
			return err
		}

		if attempt == maxSaveAttempts {
			r.draft.Fail(errTooMuchContention)
		}
		delete(r.nodesByRoot, root)
		if err := r.readUndoState(ctx, conn, root); err != nil {
			return err
		}
		r.gate.saveUndo(&r.change)
	}

	n, err := conn.Remove(ctx, root, r.opts)
	r.deleted += n
	return err
}

// deleteSavedVersions deletes the znodes under root at the versions saved for undo. It reports whether the caller
// should reread them and retry, because another client changed a znode or added a child.
func (r *removal) deleteSavedVersions(ctx context.Context, conn *ops.Conn, root string) (retry bool, err error) {
	targets, exists := r.nodesByRoot[root]
	switch {
	case !exists:
		return false, &ops.Error{Op: "rm", Path: root, Err: ops.ErrNoNode}
	case r.version() != ops.Any && r.version() != targets[0].Stat.Version:
		r.draft.CancelDeletion(root)
		return false, &ops.Error{Op: "rm", Path: root, Err: ops.ErrBadVersion}
	}

	n, err := conn.DeleteUnchanged(ctx, targets, r.opts)
	r.deleted += n
	kept, finished := errors.AsType[ops.Failures](err)
	if !finished {
		return false, err
	}

	var final ops.Failures
	changed := false
	for _, k := range kept {
		r.draft.CancelDeletion(k.Path)
		switch {
		case errors.Is(k, ops.ErrBadVersion):
			changed = true
		case !r.opts.Recursive || !errors.Is(k, ops.ErrNotEmpty):
			final = append(final, k)
		}
	}
	return changed || len(final) == 0, final.OrNil()
}
