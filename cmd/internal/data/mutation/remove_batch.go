package mutation

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/deletion"
	"github.com/zooctl/zooctl/ops"
)

// maxPendingDeletions limits how many znodes of a scan are kept in memory before they are deleted.
const maxPendingDeletions = 15_000

// sharedPass deletes several roots in shared transactions, and counts the deleted znodes of each root.
type sharedPass struct {
	*removal

	removed map[string]int  // number of deleted znodes; has a key for every root
	gone    map[string]bool // the deleted roots, and all deleted znodes that are saved for undo
}

// deleteTogether makes one attempt to delete all roots. It ignores the failures of single znodes, which
// deleteRoot then retries or reports.
func (r *removal) deleteTogether(ctx context.Context, conn *ops.Conn) (*sharedPass, error) {
	p := &sharedPass{removal: r, removed: make(map[string]int), gone: make(map[string]bool)}

	// A version conflict or an internal znode can stop the command, which must then spare the later roots.
	mayStop := r.version() != ops.Any || slices.ContainsFunc(r.roots, conn.IsInternal)
	if len(r.roots) < 2 || mayStop {
		return p, nil
	}

	for _, root := range r.roots {
		p.removed[root] = 0
	}

	switch {
	case !r.opts.Recursive:
		return p, p.deleteZnodes(ctx, conn)
	case r.hasUndoData():
		return p, p.deleteSavedSubtrees(ctx, conn)
	}
	return p, p.deleteUnsavedSubtrees(ctx, conn)
}

// deleteZnodes deletes the roots that the servers should accept. Any other root would fail its whole transaction.
func (p *sharedPass) deleteZnodes(ctx context.Context, conn *ops.Conn) error {
	candidates, err := p.readRoots(ctx, conn)
	if err != nil {
		return err
	}

	var targets []ops.Entry
	deletedChildren := make(map[string]int32)
	for _, e := range candidates { // children come first
		if predictDeleteError(ops.Found{Stat: *e.Stat}, p.version(), deletedChildren[e.Path]) != nil {
			continue
		}
		deletedChildren[ops.Parent(e.Path)]++

		// Without undo data, a concurrent write is no conflict.
		if !p.hasUndoData() {
			e.Stat = &ops.Stat{Version: p.version()}
		}
		targets = append(targets, e)
	}
	return p.deleteInOrder(ctx, conn, targets)
}

// readRoots returns the roots that exist and are readable, with their Stats.
func (p *sharedPass) readRoots(ctx context.Context, conn *ops.Conn) ([]ops.Entry, error) {
	var entries []ops.Entry
	if p.hasUndoData() {
		for _, root := range p.roots {
			entries = append(entries, p.nodesByRoot[root]...)
		}
		return entries, nil
	}

	found, err := conn.ReadAll(ctx, p.roots, ops.Want{Stat: true})
	for i := range found {
		if found[i].Err == nil {
			entries = append(entries, ops.Entry{Path: p.roots[i], Stat: &found[i].Stat})
		}
	}
	return entries, err
}

// deleteSavedSubtrees deletes the subtrees at the versions saved for undo.
func (p *sharedPass) deleteSavedSubtrees(ctx context.Context, conn *ops.Conn) error {
	var targets []ops.Entry
	for _, root := range p.roots {
		for _, e := range slices.Backward(p.nodesByRoot[root]) {
			targets = append(targets, e)
		}
	}
	err := p.deleteInOrder(ctx, conn, targets)

	// If a client recreates a deleted znode, deleteRoot must not take it for one that was kept, and drop its undo data.
	for root, nodes := range p.nodesByRoot {
		p.nodesByRoot[root] = slices.DeleteFunc(nodes, func(e ops.Entry) bool { return p.gone[e.Path] })
	}
	return err
}

// deleteUnsavedSubtrees deletes the subtrees in post-order while it scans them.
func (p *sharedPass) deleteUnsavedSubtrees(ctx context.Context, conn *ops.Conn) error {
	var ancestors, pending []ops.Entry
	popTo := func(depth int) {
		for _, e := range slices.Backward(ancestors[depth:]) {
			pending = append(pending, e)
		}
		ancestors = ancestors[:depth]
	}

	for v, err := range conn.ScanAll(ctx, p.roots, ops.ScanOptions{}) {
		if errors.Is(err, ops.ErrNoNode) {
			continue
		}
		if err != nil {
			return err
		}

		popTo(v.Depth)
		ancestors = append(ancestors, ops.Entry{Path: v.Path})

		if len(pending) >= maxPendingDeletions {
			if err := p.deleteInOrder(ctx, conn, pending); err != nil {
				return err
			}
			pending = nil
		}
	}

	popTo(0)
	return p.deleteInOrder(ctx, conn, pending)
}

// deleteInOrder deletes targets, which it may reorder. It returns only errors that stop the whole command.
func (p *sharedPass) deleteInOrder(ctx context.Context, conn *ops.Conn, targets []ops.Entry) error {
	opts := p.opts
	opts.Progress = &deletion.Observer{OnDeleted: p.count, JustRead: !p.hasUndoData()}

	slices.Reverse(targets) // DeleteUnchanged starts at the end
	_, err := conn.DeleteUnchanged(ctx, targets, opts)

	var ignored ops.Failures
	return ignored.AddAll(err)
}

// count adds a deleted znode to the count of the nearest root.
func (p *sharedPass) count(path string) {
	p.deleted++
	p.bar.Set(p.deleted)

	root := path
	for !p.isRoot(root) {
		root = ops.Parent(root)
	}
	p.removed[root]++
	if root == path || p.hasUndoData() {
		p.gone[path] = true
	}
}

func (p *sharedPass) isRoot(path string) bool {
	_, ok := p.removed[path]
	return ok
}
