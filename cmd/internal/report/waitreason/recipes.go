package waitreason

import (
	"cmp"
	"context"
	"fmt"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/status"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// Text returns a Reason that never changes.
func Text(text string) Reason {
	return func(context.Context) (string, error) { return text, nil }
}

// ofZnode returns a Reason that says that a recipe's znode is missing, or else calls describe after each change. The
// path comes last, where a narrow terminal cuts the line.
func ofZnode(conn *ops.Conn, kind recipelayout.Kind, path string, describe func(context.Context, ops.Stat) (string, error)) Reason {
	return OnChange(conn, []string{path}, func(ctx context.Context, stats []ops.Stat) (string, error) {
		if stats[0] == (ops.Stat{}) {
			return fmt.Sprintf("waiting for a %s that does not exist yet: %s", kind, path), nil
		}
		return describe(ctx, stats[0])
	})
}

// countChildren returns the number of a znode's children, without a placeholder.
func countChildren(ctx context.Context, conn *ops.Conn, path string) (int, error) {
	found, err := conn.ReadAll(ctx, []string{path}, ops.Want{Stat: true, HidePlaceholders: true})
	if err != nil {
		return 0, err
	}
	return int(found[0].Stat.NumChildren), found[0].Err
}

// Arrivals returns a Reason that lists the processes at a barrier of n members.
func Arrivals(conn *ops.Conn, path string, n int) Reason {
	return ofZnode(conn, recipelayout.Barrier, path, func(ctx context.Context, _ ops.Stat) (string, error) {
		members, ok := status.BarrierWaiters(ctx, conn, path)
		if !ok {
			_, running, err := conn.Exists(ctx, ops.Join(path, recipelayout.BarrierReady))
			if running {
				return "waiting for the current round to finish at " + path, nil
			}
			return fmt.Sprintf("waiting for %d processes to arrive at %s", n, path), err
		}

		var names []string
		for _, member := range members {
			names = append(names, cmp.Or(member.Who, "session "+member.Session))
		}
		return fmt.Sprintf("waiting: %d of %d processes have arrived at %s: %s", len(members), n, path, listNames(names, maxMembersListed)), nil
	})
}

// Closed returns the Reason of a process at a barrier that is opened manually.
func Closed(conn *ops.Conn, path string) Reason {
	return ofZnode(conn, recipelayout.Barrier, path, func(_ context.Context, stat ops.Stat) (string, error) {
		if stat.Cversion != 0 { // a manual barrier has no children
			return "waiting for the deletion of what looks like a counting barrier: " + path, nil
		}
		return "waiting for the barrier to be cleared: " + path, nil
	})
}

// Hits returns a Reason that counts the hits of a closed latch.
func Hits(conn *ops.Conn, path string) Reason {
	return ofZnode(conn, recipelayout.Latch, path, func(ctx context.Context, _ ops.Stat) (string, error) {
		data, _, err := conn.Get(ctx, path)
		needed, ok := recipelayout.ParseCount(data)
		if !ok {
			return "waiting at a znode that is not a latch: " + path, err
		}

		hits, err := countChildren(ctx, conn, path)
		return fmt.Sprintf("waiting: %d of %d hits have arrived at %s", hits, needed, path), err
	})
}

// Members returns a Reason that counts the members of a group that needs n.
func Members(conn *ops.Conn, path string, n int) Reason {
	return ofZnode(conn, recipelayout.Group, path, func(ctx context.Context, _ ops.Stat) (string, error) {
		members, err := countChildren(ctx, conn, path)
		return fmt.Sprintf("waiting: %d of %d members have joined %s", members, n, path), err
	})
}

// NoItem returns the Reason of a queue's consumer.
func NoItem(conn *ops.Conn, path string) Reason {
	return ofZnode(conn, recipelayout.Queue, path, func(context.Context, ops.Stat) (string, error) {
		return "waiting for an item in " + path, nil
	})
}
