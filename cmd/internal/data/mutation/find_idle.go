package mutation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

const deleteRest hints.Hint = "{root} may be partly deleted, and then no longer looks idle; if no client uses it, run `zooctl rm -r {pattern}` to delete the rest"

// idleRemoval deletes the subtrees that find --idle has selected. Unlike [ops.Conn.DeleteUnchanged], it never retries a
// refused transaction znode by znode, because that would strip a subtree that is in use again.
type idleRemoval struct {
	change

	gate   *Gate
	filter *find.Filter
	roots  []string

	untouched map[string][]ops.Entry // by root, the znodes in the undo data that this command has not deleted
	deleted   int
	bar       Bar
	failures  ops.Failures
}

// deleteIdle deletes the subtrees at roots, unless they have changed since filter selected them. failures holds
// those of the search.
func (g *Gate) deleteIdle(subject string, roots []string, filter *find.Filter, failures ops.Failures) (int, error) {
	r := &idleRemoval{gate: g, filter: filter, roots: roots, failures: failures}
	r.change = change{subject: subject, alwaysConfirm: true, refresh: r.readUndoState, write: r.deleteAll}

	err := g.Do(r.readUndoState)
	if err == nil && len(r.roots) > 0 {
		r.promptDescription = fmt.Sprintf("--delete deletes %s, with all descendants, from %s", elide.List(r.roots, maxPromptPaths), g.Ensemble)
		err = g.confirmAndApply(&r.change)
	}
	return r.deleted, cmp.Or(err, r.failures.OrNil())
}

func (r *idleRemoval) readUndoState(ctx context.Context, conn *ops.Conn) (err error) {
	// A subtree with an unreadable znode is not idle, so it must not cost the undo data of the others.
	unreadable := make(map[string]bool)
	r.draft = &journal.Draft{}
	r.untouched, err = r.draft.AddReadableSubtrees(ctx, conn, r.roots, func(root string) {
		unreadable[root] = true
		r.reportKept(root, 0, find.ErrNoLongerIdle)
	})
	r.roots = slices.DeleteFunc(r.roots, func(root string) bool { return unreadable[root] })

	// An owner that has returned keeps its subtree, so the prompt must not warn of ephemeral znodes. Only these lack a Stat.
	for _, znodes := range r.untouched {
		for _, e := range znodes {
			if e.Stat == nil {
				r.draft.CancelDeletion(e.Path)
			}
		}
	}
	return err
}

func (r *idleRemoval) deleteAll(ctx context.Context, conn *ops.Conn) error {
	r.bar = r.gate.Progress("deleted", 0)
	err := r.recheckAndDelete(ctx, conn)
	r.bar.Stop()

	if err != nil && r.deleted > 0 {
		r.gate.reportPartialProgress(ctx, r.subject, display.CountPhrase(r.deleted, "znode", "deleted"), err)
	} else {
		r.gate.reportPartialDeletion(r.subject, r.deleted, r.failures)
	}

	// Undo must neither revert another client's deletion, nor see a conflict in a subtree that was kept.
	for _, znodes := range r.untouched {
		for _, e := range znodes {
			r.draft.CancelDeletion(e.Path)
		}
	}
	switch {
	case err == nil && r.deleted == 0:
		r.gate.discardUndo(&r.change)
	case len(r.untouched) > 0:
		r.gate.saveUndo(&r.change)
	}
	return err
}

// recheckAndDelete deletes the subtrees that are still idle, while it reads them.
func (r *idleRemoval) recheckAndDelete(ctx context.Context, conn *ops.Conn) error {
	var pending [][]ops.Op
	znodes := 0
	for s, err := range r.filter.Recheck(ctx, conn, r.roots) {
		if err != nil {
			return err
		}
		if s.Deletions == nil {
			r.reportKept(s.Root, 0, find.ErrNoLongerIdle)
			continue
		}

		pending = append(pending, s.Deletions)
		znodes += len(s.Deletions)
		if znodes >= maxPendingDeletions {
			if err := r.deleteSubtrees(ctx, conn, pending); err != nil {
				return err
			}
			pending, znodes = nil, 0
		}
	}
	return r.deleteSubtrees(ctx, conn, pending)
}

// deleteSubtrees shares transactions among whole subtrees. A new value fails a transaction by its version, and a new
// child because its parent is not empty. Halving the transaction then isolates that subtree.
func (r *idleRemoval) deleteSubtrees(ctx context.Context, conn *ops.Conn, subtrees [][]ops.Op) error {
	limit := len(subtrees)
	for len(subtrees) > 0 {
		n := conn.Recipe().BatchLength(ctx, subtrees[:min(limit, len(subtrees))])
		group := subtrees[:n]
		done, err := r.commit(ctx, conn, group)

		switch {
		case err == nil:
			limit = 2 * n
		case isSubtreeRefusal(err) && n > 1:
			limit = n / 2
			continue
		case isSubtreeRefusal(err):
			err = r.explainRefusal(ctx, conn, rootOf(group[0]), done, err)
		}
		if err != nil {
			return err
		}
		subtrees = subtrees[n:]
	}
	return nil
}

// commit deletes a group of subtrees, and returns the number of deleted znodes. Only a single large subtree needs
// several transactions. Its deletion stops at the first error.
func (r *idleRemoval) commit(ctx context.Context, conn *ops.Conn, group [][]ops.Op) (done int, err error) {
	deletions := slices.Concat(group...)
	batches := conn.Batches(deletions)
	for _, batch := range batches {
		if _, err = conn.Multi(ctx, batch); err != nil {
			break
		}
		done += len(batch)
		r.deleted += len(batch)
		r.bar.Set(r.deleted)
	}

	root := rootOf(deletions)
	isUnknown := err != nil && !isRejection(err)
	isAborted := err != nil && !isSubtreeRefusal(err)
	if isAborted && len(batches) > 1 && (done > 0 || isUnknown) {
		r.bar.Stop()
		r.gate.Warn(deleteRest.With(root, pattern.Escape(root)))
	}

	// Undo needs every znode that may be gone.
	if err == nil || isUnknown {
		for _, subtree := range group {
			delete(r.untouched, rootOf(subtree))
		}
	} else if saved := r.untouched[root]; len(saved) > done {
		r.untouched[root] = saved[:len(saved)-done] // the deletions have the reverse order
	}
	return done, err
}

// explainRefusal records why the servers have refused to delete a subtree, of which done znodes are already deleted.
func (r *idleRemoval) explainRefusal(ctx context.Context, conn *ops.Conn, root string, done int, refusal error) error {
	if errors.Is(refusal, ops.ErrNoAuth) {
		r.reportKept(root, done, ops.ErrNoAuth)
		return nil
	}

	_, exists, err := conn.Exists(ctx, root)
	switch {
	case err != nil && !errors.Is(err, ops.ErrNoAuth):
		return err
	case exists || err != nil:
		r.reportKept(root, done, find.ErrNoLongerIdle)
	case done > 0: // another client has deleted the rest, but undo needs the parents
		delete(r.untouched, root)
	}
	return nil
}

// reportKept records the failure for a subtree that remains.
func (r *idleRemoval) reportKept(root string, deleted int, reason error) {
	result := "nothing was deleted there"
	if deleted > 0 {
		result = "it is too large for one transaction, and " + display.CountPhrase(deleted, "znode", "deleted") + " there"
		if r.savedEntry.ID != 0 && r.draft.Hidden() == nil {
			result += "; undo restores them"
		}
	}
	r.failures = append(r.failures, &ops.Error{Op: "rm", Path: root, Err: fmt.Errorf("%w; %s", reason, result)})
}

// isSubtreeRefusal reports whether err concerns only the znodes of one transaction, so that others may still succeed.
func isSubtreeRefusal(err error) bool {
	refusals := []error{ops.ErrBadVersion, ops.ErrNotEmpty, ops.ErrNoNode, ops.ErrNoAuth}
	return slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) })
}

// rootOf returns the root of a subtree, which is deleted last.
func rootOf(deletions []ops.Op) string { return deletions[len(deletions)-1].Path }
