package waitreason

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

// OnChange returns a function that calls read only if a znode at one of paths, or its list of children, has changed.
// Otherwise the function repeats the last result, which costs one request per path. read gets the Stat of each
// znode, which is zero if the znode is missing. A new value in a child does not count as a change.
//
// A watch would save those requests, but it reports neither a change of the ACL nor a change that an ACL hides.
func OnChange[T any](conn *ops.Conn, paths []string, read func(context.Context, []ops.Stat) (T, error)) func(context.Context) (T, error) {
	var last T
	var lastStats []ops.Stat

	return func(ctx context.Context) (T, error) {
		var none T
		var stats []ops.Stat
		for _, path := range paths {
			stat, _, err := conn.Exists(ctx, path)
			if err != nil {
				return none, err
			}
			stats = append(stats, stat)
		}
		if slices.Equal(stats, lastStats) {
			return last, nil
		}

		result, err := read(ctx, stats)
		if err != nil {
			return none, err
		}

		last, lastStats = result, stats
		return result, nil
	}
}
