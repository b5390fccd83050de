package mutation

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/find"
	"github.com/zooctl/zooctl/ops/journal"
)

// Removed is the number of znodes that were deleted at a path.
type Removed struct {
	Path    string `json:"path"`
	Removed int    `json:"removed"`
}

// removal holds the state of one call to Remove.
type removal struct {
	change

	gate        *Gate
	opts        ops.RemoveOptions
	roots       []string
	nodesByRoot map[string][]ops.Entry // znodes to delete under each root, at the versions saved for undo
	total       int                    // number of znodes to delete; counted only on a terminal
	deleted     int
	bar         Bar
	results     []Removed
	failures    ops.Failures
}

// Remove deletes the znodes that patterns select. If some remain, the error is of the type [ops.Failures].
func (g *Gate) Remove(patterns []string, opts ops.RemoveOptions) ([]Removed, error) {
	r := &removal{gate: g, opts: opts}
	r.opts.Progress = r
	r.opts.ExactVersion = true // version 0 is a real version, as in rm -v 0
	r.refresh = r.readAllUndoState
	r.write = r.deleteAll
	err := g.Do(func(ctx context.Context, conn *ops.Conn) error {
		if err := r.selectRoots(ctx, conn, patterns); err != nil {
			return err
		}
		if err := r.preparePrompt(ctx, conn); err != nil {
			return err
		}
		return r.readAllUndoState(ctx, conn)
	})
	if err == nil {
		err = g.confirmAndApply(&r.change)
	}
	return r.results, err
}

// selectRoots expands patterns into r.roots. Unless NoPreserveRoot is set, it rejects a selection that would
// delete every znode or /zookeeper.
func (r *removal) selectRoots(ctx context.Context, conn *ops.Conn, patterns []string) error {
	paths, failures, err := find.Matches(ctx, conn, patterns)
	if err != nil {
		return err
	}
	r.failures = failures
	r.alwaysConfirm = r.opts.Recursive || !slices.Equal(paths, patterns)
	if paths = recipelayout.WithoutPlaceholders(paths, patterns...); len(paths) == 0 {
		r.results = []Removed{} // only recipe placeholder znodes matched, if any; report an empty list
	}
	if r.roots, err = mergePaths(paths, r.opts.Recursive); err != nil {
		return err
	}
	r.subject = summarizePaths(r.roots)
	sortChildrenFirst(r.roots)
	if r.opts.NoPreserveRoot {
		return nil
	}
	if err := rejectMatchAll(patterns, paths); err != nil {
		return err
	}
	for _, root := range r.roots {
		if conn.IsReserved(root) && ops.Parent(conn.Absolute(root)) == "/" {
			return &ops.Error{Op: "rm", Path: root, Err: ops.ErrPreserved}
		}
	}
	return nil
}

// preparePrompt counts the znodes for the confirmation prompt and the progress bar.
func (r *removal) preparePrompt(ctx context.Context, conn *ops.Conn) error {
	if !r.gate.onTerminal() && r.gate.AskIfTooLarge == nil {
		return nil
	}
	r.total = len(r.roots)
	if r.opts.Recursive {
		var unread ops.Failures // ignored here; the deletion reports the same failures
		for _, root := range r.roots {
			below, err := conn.Count(ctx, root)
			if errors.Is(err, ops.ErrNoNode) {
				r.total--
			}
			if err := unread.AddAll(err); err != nil {
				return err
			}
			r.total += below
		}
	}
	r.alwaysConfirm = r.alwaysConfirm && r.total > 0
	r.promptDescription = fmt.Sprintf("deletes %s (%s) from %s", listPaths(r.roots, maxPromptPaths), FormatZnodeCount(r.total), r.gate.Ensemble)
	return nil
}

// readAllUndoState rebuilds the undo data for all roots.
func (r *removal) readAllUndoState(ctx context.Context, conn *ops.Conn) error {
	r.nodesByRoot = make(map[string][]ops.Entry)
	r.gate.prepareSingleWrite(&r.change)
	if r.alwaysConfirm || len(r.roots) > 1 {
		r.draft, r.scripted = &journal.Draft{}, false
	}
	if r.draft == nil {
		return nil
	}
	if slices.ContainsFunc(r.roots, conn.IsReserved) {
		r.draft.Fail(errors.New("the znodes are reserved by ZooKeeper"))
	}
	return r.readUndoState(ctx, conn, r.roots...)
}

// readUndoState saves the znodes to delete under roots in the undo data (r.draft) and in r.nodesByRoot.
func (r *removal) readUndoState(ctx context.Context, conn *ops.Conn, roots ...string) error {
	if !r.opts.Recursive {
		found, err := r.draft.AddDeletions(ctx, conn, roots)
		if r.toleratesReadError(ctx, err) {
			r.draft.Fail(err)
			return nil
		}
		for _, e := range found {
			r.nodesByRoot[e.Path] = []ops.Entry{e}
		}
		return err
	}
	for _, root := range roots {
		found, err := r.draft.AddSubtree(ctx, conn, root)
		switch {
		case err == nil:
			r.nodesByRoot[root] = found
		case !errors.Is(err, ops.ErrNoNode):
			return err
		}
	}
	return nil
}

// Set updates the progress bar. done counts only the znodes deleted under the current root.
func (r *removal) Set(done int) { r.bar.Set(r.deleted + done) }

func (r *removal) deleteAll(ctx context.Context, conn *ops.Conn) error {
	r.bar = r.gate.Progress("deleted", r.total)
	defer r.bar.Stop()
	for _, root := range r.roots {
		before := r.deleted
		err := r.failures.AddAll(r.deleteRoot(ctx, conn, root))
		n := r.deleted - before
		if err != nil {
			r.bar.Stop()
			if r.deleted > 0 || (r.opts.Recursive && ctx.Err() != nil) {
				r.gate.reportPartialProgress(ctx, r.subject, display.CountPhrase(r.deleted, "znode", "deleted"), err)
			}
			return err
		}
		r.results = append(r.results, Removed{root, n})
	}
	switch {
	case r.deleted == 0:
		r.gate.discardUndo(&r.change)
	case len(r.failures) > 0:
		r.gate.saveUndo(&r.change)
	}
	if r.opts.Recursive {
		r.bar.Stop()
		r.gate.reportPartialDeletion(r.subject, r.deleted, r.failures)
	}
	return r.failures.OrNil()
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
	for attempt := 1; r.draft != nil && r.draft.Err() == nil; attempt++ {
		retry, err := r.deleteSavedVersions(ctx, conn, root)
		if attempt > 1 && errors.Is(err, ops.ErrNoNode) {
			return nil
		}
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
	case !r.opts.Recursive && r.opts.Version != ops.Any && r.opts.Version != targets[0].Stat.Version:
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
