package pathstats

import (
	"cmp"
	"iter"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// Usage holds the number and total size of the znodes that match one pattern.
type Usage struct {
	Pattern string `json:"pattern"`
	Size    int64  `json:"size"` // bytes of data
	Znodes  int    `json:"znodes"`
}

// UsageByPattern sums znode sizes by pattern. Each visit must include a Stat and lie at or below root. A znode deeper
// than depth counts towards its ancestor at that depth. The result is sorted by descending znode count.
func UsageByPattern(visits iter.Seq2[ops.Visit, error], root string, depth int) ([]Usage, error) {
	add := func(into, from *Usage) { into.Size, into.Znodes = into.Size+from.Size, into.Znodes+from.Znodes }
	aggregator := NewBelow(root, add)
	var usage *Usage
	for v, err := range visits {
		if err != nil {
			return nil, err
		}
		if v.Depth <= depth {
			usage = aggregator.CountersFor(v.Path)
		}
		add(usage, &Usage{Size: int64(v.Stat.DataLength), Znodes: 1})
	}

	var all []Usage
	for pattern, u := range aggregator.All() {
		all = append(all, Usage{pattern, u.Size, u.Znodes})
	}
	slices.SortStableFunc(all, func(x, y Usage) int { return cmp.Or(cmp.Compare(y.Znodes, x.Znodes), cmp.Compare(y.Size, x.Size)) })
	return all, nil
}

// DisjointRoots sorts paths and drops duplicates and descendants of other paths. It also returns the lowest
// common ancestor of the result.
func DisjointRoots(paths []string) (roots []string, ancestor string) {
	roots = zpath.Outermost(paths)
	for _, root := range roots {
		ancestor = cmp.Or(ancestor, root)
		for len(ancestor) > 1 && !zpath.Within(root, ancestor) {
			ancestor = ops.Parent(ancestor)
		}
	}
	return roots, ancestor
}
