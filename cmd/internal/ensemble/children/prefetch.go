package children

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Apache ZooKeeper answers each request for a count by going through all znodes of the ensemble. Sending many
// such requests at once would stall its other clients, and sending them in turn costs round trips for each path.
// For a long list of paths, it is cheaper to walk the small subtrees together.
const (
	maxPathsWithoutPrefetch = 10
	maxPrefetchedZnodes     = 100 // below each path
)

// smallSubtree holds the numbers that Prefetch has found for one path.
type smallSubtree struct {
	children, znodes              int  // below the root, including placeholders
	ownPlaceholders, placeholders int  // among the children, and at all levels
	expected                      int  // znodes below the root, according to the Stats read so far
	abandoned                     bool // too large, or not fully readable
}

// admit reports whether the subtree is still small if it includes the children of a znode with this Stat.
func (s *smallSubtree) admit(stat ops.Stat) bool {
	s.expected += int(stat.NumChildren)
	s.abandoned = s.abandoned || s.expected > maxPrefetchedZnodes
	return !s.abandoned
}

// add counts the znode at path. isChild tells whether its parent is the root.
func (s *smallSubtree) add(path string, isChild bool) {
	s.znodes++
	if isChild {
		s.children++
	}

	if recipelayout.IsPlaceholder(path) {
		s.placeholders++
		if isChild {
			s.ownPlaceholders++
		}
	}
}

// level is a list of znodes whose children are to be counted, and the subtree that each belongs to.
type level struct {
	paths []string
	trees []*smallSubtree
}

func (l *level) add(path string, tree *smallSubtree) {
	l.paths = append(l.paths, path)
	l.trees = append(l.trees, tree)
}

// Prefetch counts the small subtrees among many paths together, so that [Counter.Count] needs no request for them.
// It leaves large subtrees, and all errors of single znodes, to Count.
func (c *Counter) Prefetch(ctx context.Context, conn *ops.Conn, paths []string) error {
	if len(paths) <= maxPathsWithoutPrefetch {
		return nil
	}

	var valid []string
	for _, path := range paths {
		if ops.CheckPath(path) == nil {
			valid = append(valid, path)
		}
	}
	found, err := conn.ReadAll(ctx, valid, ops.Want{Stat: true})
	if err != nil {
		return err
	}

	trees := make(map[string]*smallSubtree, len(valid))
	var parents level
	for i, f := range found {
		tree := &smallSubtree{}
		if f.Err == nil && tree.admit(f.Stat) {
			trees[valid[i]] = tree
			parents.add(valid[i], tree)
		}
	}

	// Descend one level at a time, so that no znode is listed before its Stat has shown that the list is short.
	for top := true; len(parents.paths) > 0; top = false {
		parents, err = countChildren(ctx, conn, parents, top)
		if err != nil {
			return err
		}
	}
	c.prefetched = trees
	return nil
}

// countChildren adds the children of parents to their subtrees, and returns the next level. top tells whether
// parents are the roots.
func countChildren(ctx context.Context, conn *ops.Conn, parents level, top bool) (next level, _ error) {
	var tree *smallSubtree
	remaining := parents.trees
	for v, err := range conn.ScanAll(ctx, parents.paths, ops.ScanOptions{Stat: true, Depth: 1}) {
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return level{}, err
		}

		// Each parent yields one result at depth 0, even if it is missing.
		if v.Depth == 0 {
			tree, remaining = remaining[0], remaining[1:]
		}

		switch {
		case err != nil, v.Err != nil:
			tree.abandoned = true
		case v.Depth == 1:
			tree.add(v.Path, top)
			if v.Stat.NumChildren > 0 && tree.admit(v.Stat) {
				next.add(v.Path, tree)
			}
		}
	}
	return next, nil
}
