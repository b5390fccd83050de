package status

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/ops"
)

// CountFinished sets [Recipe.Finished] for the queues and pools in the report, at the cost of one Stat for each.
//
// An item's znode, like a task's payload, is deleted exactly once, so the count is the number of deletions below
// their parent. A pool's results cannot be counted instead: a submission checks that its ID is free by creating and
// deleting a result.
func (r *Report) CountFinished(ctx context.Context, conn *ops.Conn) error {
	var counted []*Recipe
	var dirs []string
	for i := range r.Jobs {
		if recipe := &r.Jobs[i]; recipe.itemsDir != "" {
			counted = append(counted, recipe)
			dirs = append(dirs, recipe.itemsDir)
		}
	}
	if len(counted) == 0 {
		return nil
	}

	// On ClickHouse Keeper, Cversion does not tell how many children were deleted.
	_ = conn.DetectServers(ctx)
	if conn.IsClickHouseKeeper() {
		return nil
	}

	found, err := conn.ReadAll(ctx, dirs, wantStat)
	for i, f := range found {
		counted[i].Finished = knownIf(deletedChildren(f.Stat), f.Err == nil || errors.Is(f.Err, ops.ErrNoNode))
	}
	return err
}

// deletedChildren returns how many children of a znode were ever deleted. Cversion counts creations and deletions,
// and becomes negative when it overflows.
func deletedChildren(stat ops.Stat) int { return int(uint32(stat.Cversion-stat.NumChildren) / 2) }
