package mutation

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/text/elide"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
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
	isLiteral   map[string]bool        // paths that the user named without a wildcard
	nodesByRoot map[string][]ops.Entry // znodes to delete under each root, at the versions saved for undo
	everSaved   map[string][]ops.Entry // like nodesByRoot, but also with the znodes of earlier attempts
	total       int                    // number of znodes to delete; counted only on a terminal

	deleted      int
	deletedBelow map[string]bool // paths at or below which this command has deleted a znode
	lostRoots    bool            // another client has deleted a root that is in the saved journal entry
	bar          Bar
	results      []Removed
	failures     ops.Failures
}

// Remove deletes the znodes that patterns select. If some remain, the error is of the type [ops.Failures].
//
// Scripts claim a znode by deleting it. A literal path therefore fails with [ops.ErrNoNode] unless this call has
// deleted a znode at or below it.
func (g *Gate) Remove(patterns []string, opts ops.RemoveOptions) ([]Removed, error) {
	r := &removal{gate: g, opts: opts, isLiteral: literalPaths(patterns), deletedBelow: make(map[string]bool)}
	r.opts.Progress = r
	r.refresh = r.readAllUndoState
	r.write = r.deleteAll

	err := g.Do(func(ctx context.Context, conn *ops.Conn) error {
		if err := r.selectRoots(ctx, conn, patterns); err != nil {
			return err
		}
		if err := r.readAllUndoState(ctx, conn); err != nil {
			return err
		}
		return r.preparePrompt(ctx, conn)
	})
	if err == nil {
		err = g.confirmAndApply(&r.change)
	}
	return r.results, err
}

// version returns the version that the roots must have, or [ops.Any].
func (r *removal) version() int32 {
	if r.opts.IfVersion == nil {
		return ops.Any
	}
	return *r.opts.IfVersion
}

// selectRoots expands patterns into r.roots. Unless NoPreserveRoot is set, it rejects a selection that would
// delete every znode or /zookeeper.
func (r *removal) selectRoots(ctx context.Context, conn *ops.Conn, patterns []string) error {
	paths, failures, err := find.Matches(ctx, conn, patterns)
	if err != nil {
		return err
	}
	r.failures = failures
	r.alwaysConfirm = r.opts.Recursive || !slices.Equal(paths, pattern.PlainAll(patterns))

	paths = recipelayout.WithoutPlaceholders(paths, patterns...)
	if len(paths) == 0 {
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

	var err error
	r.total, err = r.countZnodes(ctx, conn)
	if err != nil {
		return err
	}

	r.alwaysConfirm = r.alwaysConfirm && r.total > 0
	r.promptDescription = fmt.Sprintf("deletes %s (%s) from %s", elide.List(r.roots, maxPromptPaths), FormatZnodeCount(r.total), r.gate.Ensemble)
	return nil
}

// hasUndoData reports whether r.draft and r.nodesByRoot hold the znodes to delete.
func (r *removal) hasUndoData() bool { return r.draft != nil && r.draft.Err() == nil }

// readAllUndoState rebuilds the undo data for all roots.
func (r *removal) readAllUndoState(ctx context.Context, conn *ops.Conn) error {
	r.nodesByRoot = make(map[string][]ops.Entry)
	r.everSaved = make(map[string][]ops.Entry)
	r.gate.prepareSingleWrite(&r.change)
	if r.alwaysConfirm || len(r.roots) > 1 {
		r.draft, r.scripted = &journal.Draft{}, false
	}
	if r.draft == nil {
		return nil
	}

	if slices.ContainsFunc(r.roots, conn.IsReserved) {
		r.draft.Fail(errors.New("the znodes are reserved by ZooKeeper"))
	} else if r.opts.Recursive && len(r.roots) == 1 {
		r.draft.Expect(ctx, conn, r.roots[0]) // avoids reading the values of a subtree that is too large
	}
	return r.readUndoState(ctx, conn, r.roots...)
}

// readUndoState saves the znodes to delete under roots in the undo data (r.draft) and in r.nodesByRoot.
func (r *removal) readUndoState(ctx context.Context, conn *ops.Conn, roots ...string) error {
	if r.opts.Recursive {
		byRoot, err := r.draft.AddSubtrees(ctx, conn, roots)
		for root, nodes := range byRoot {
			r.remember(root, nodes)
		}
		return err
	}

	found, err := r.draft.AddDeletions(ctx, conn, roots)
	if r.toleratesReadError(ctx, err) {
		r.draft.Fail(err)
		return nil
	}
	for _, e := range found {
		r.remember(e.Path, []ops.Entry{e})
	}
	return err
}

// remember records the znodes under root that were saved for undo.
func (r *removal) remember(root string, nodes []ops.Entry) {
	r.nodesByRoot[root] = nodes
	r.everSaved[root] = append(r.everSaved[root], nodes...)
}
