package mutation

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/ops"
)

// A count makes Apache ZooKeeper examine all of its znodes. It is cheaper than a walk only if there are few roots,
// or for a large subtree.
const (
	maxCountedRoots = 3
	maxWalkedZnodes = journal.MaxZnodes // in each subtree
)

// countZnodes returns the number of znodes to delete. It ignores unreadable znodes, which the deletion reports.
func (r *removal) countZnodes(ctx context.Context, conn *ops.Conn) (total int, err error) {
	if !r.opts.Recursive {
		return len(r.roots), nil
	}

	if r.hasUndoData() {
		for _, nodes := range r.nodesByRoot {
			total += len(nodes)
		}
		return total, nil
	}

	for roots := r.roots; len(roots) > 0; roots = roots[1:] {
		if len(r.roots) > maxCountedRoots {
			var walked int
			walked, roots, err = walkSmallSubtrees(ctx, conn, roots)
			total += walked
			if err != nil || len(roots) == 0 {
				return total, err
			}
		}

		n, err := countSubtree(ctx, conn, roots[0])
		if err != nil {
			return 0, err
		}
		total += n
	}
	return total, nil
}

// walkSmallSubtrees counts the znodes of the subtrees before the first large one. It returns the remaining roots.
func walkSmallSubtrees(ctx context.Context, conn *ops.Conn, roots []string) (total int, rest []string, _ error) {
	current, size := -1, 0 // index and size of the subtree that is being walked
	for v, err := range conn.ScanAll(ctx, roots, ops.ScanOptions{}) {
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return 0, nil, err
		}

		// Each root yields one result at depth 0, even if it is missing.
		if v.Depth == 0 {
			total += size
			current++
			size = 0
		}
		if err == nil {
			size++
		}

		if size > maxWalkedZnodes {
			return total, roots[current:], nil
		}
	}
	return total + size, nil, nil
}

// countSubtree asks the server for the number of znodes at and below root.
func countSubtree(ctx context.Context, conn *ops.Conn, root string) (int, error) {
	below, err := conn.Count(ctx, root)
	if errors.Is(err, ops.ErrNoNode) {
		return 0, nil
	}

	var unread ops.Failures
	return 1 + below, unread.AddAll(err)
}
