package find

import (
	"cmp"
	"context"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// Usage is the size of a subtree.
type Usage struct {
	Path   string `json:"path"`
	Size   int64  `json:"size"`   // bytes of data
	Znodes int    `json:"znodes"` // including the znode at Path
}

// Usages returns the sizes of the subtrees at roots and at their descendants down to depth, largest first.
// Placeholder znodes (see [ops.ScanOptions]) are not counted.
func Usages(ctx context.Context, conn *ops.Conn, roots []string, depth int, failures *ops.Failures) ([]Usage, error) {
	var all []Usage
	var open []int // indexes in all of the subtrees that contain the current znode
	for v, err := range Subtrees(ctx, conn, roots, ops.ScanOptions{Stat: true, HidePlaceholders: true}, failures) {
		if err != nil {
			return nil, err
		}

		if v.Depth <= depth {
			open = append(open[:v.Depth], len(all))
			all = append(all, Usage{Path: v.Path})
		}
		for _, i := range open {
			all[i].Size += int64(v.Stat.DataLength)
			all[i].Znodes++
		}
	}

	slices.SortStableFunc(all, func(x, y Usage) int { return cmp.Or(cmp.Compare(y.Size, x.Size), cmp.Compare(y.Znodes, x.Znodes)) })
	return all, nil
}
