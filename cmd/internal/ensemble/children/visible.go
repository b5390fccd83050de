package children

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Visible removes the placeholder from a list of child names, in place. The placeholder is an internal child
// znode that recipes create and listings hide.
func Visible(names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return name == recipelayout.Placeholder })
}

// MaxScannedZnodes is the maximum number of znodes that a command scans in order to exclude placeholders from
// a count. Monitoring scripts count large subtrees every few seconds and rely on that being cheap.
const MaxScannedZnodes = 1000

// Counter is like [ops.Conn.Count] but excludes placeholder znodes.
type Counter struct {
	Walkable int // remaining read budget in znodes; for a larger subtree, only the root's placeholder is excluded

	prefetched map[string]*smallSubtree // by root
}

// Count returns the number of znodes below path.
func (c *Counter) Count(ctx context.Context, conn *ops.Conn, path string) (int, error) {
	if tree := c.prefetched[path]; tree != nil && !tree.abandoned {
		if c.searchesSubtree(tree.znodes, tree.children) {
			return tree.znodes - tree.placeholders, nil
		}
		return tree.znodes - tree.ownPlaceholders, nil
	}

	n, err := conn.Count(ctx, path)
	if err != nil || n == 0 {
		return n, err
	}

	ctx = ops.WithPace(ctx, ops.Pace{}) // no rate limit, since Walkable bounds the load
	found, err := conn.ReadAll(ctx, []string{path, ops.Join(path, recipelayout.Placeholder)}, ops.Want{Stat: true})
	if err != nil {
		return 0, err
	}
	if !c.searchesSubtree(n, int(found[0].Stat.NumChildren)) {
		if found[1].Err == nil {
			n--
		}
		return n, nil
	}

	for v, err := range conn.Scan(ctx, path, ops.ScanOptions{}) {
		if err != nil {
			return 0, err
		}
		if v.Depth > 0 && recipelayout.IsPlaceholder(v.Path) {
			n--
		}
	}
	return max(n, 0), nil
}

// searchesSubtree reports whether the placeholders at all levels of a subtree are to be excluded, and if so, takes
// its znodes from the budget. Without grandchildren, only the root can have a placeholder.
func (c *Counter) searchesSubtree(znodes, children int) bool {
	if znodes > c.Walkable || znodes == children {
		return false
	}
	c.Walkable -= znodes
	return true
}
