package container

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Stats returns the Stats of dirs, with child counts that exclude a placeholder. The Stat of a missing znode is zero.
// Unlike a read with [ops.Want.HidePlaceholders], it takes only one round trip.
func Stats(ctx context.Context, c *ops.Conn, dirs ...string) ([]ops.Stat, error) {
	paths := slices.Clone(dirs)
	for _, dir := range dirs {
		paths = append(paths, ops.Join(dir, recipelayout.Placeholder))
	}

	found, err := c.ReadAll(ctx, paths, ops.Want{Stat: true})
	if err != nil {
		return nil, err
	}

	stats := make([]ops.Stat, len(dirs))
	for i, dir := range dirs {
		parent, placeholder := found[i], found[len(dirs)+i]
		if parent.Err != nil && !errors.Is(parent.Err, ops.ErrNoNode) {
			return nil, &ops.Error{Op: "exists", Path: dir, Err: parent.Err}
		}

		// A placeholder that is newer than the parent's Stat is not in its count.
		stats[i] = parent.Stat
		if placeholder.Err == nil && placeholder.Stat.Czxid <= parent.Stat.Pzxid {
			stats[i].NumChildren--
		}
	}
	return stats, nil
}
