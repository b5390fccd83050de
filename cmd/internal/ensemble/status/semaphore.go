package status

import (
	"slices"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// readSemaphore reads a semaphore of zooctl, Curator or kazoo.
func (r *reader) readSemaphore(path string) *Recipe {
	top, read := r.readZnode(path, ops.Want{Data: true, Children: true})
	permits, hasCount := recipelayout.ParseCount(top.Data)
	recipe := &Recipe{Kind: recipelayout.Semaphore, State: Idle}
	if hasCount || !read { // Curator does not store the number of permits
		recipe.Permits = knownIf(permits, read)
	}

	var holders, waiters []znode
	var held, queued bool
	if slices.Contains(top.Children, recipelayout.Permits) {
		holders, held = r.readContenders(ops.Join(path, recipelayout.Permits))
		waiters, queued = r.readContenders(ops.Join(path, recipelayout.PermitWaiters))
		if !hasCount && held && len(holders) == 0 {
			return nil // probably application znodes that happen to use a semaphore's names
		}

		var first recipelayout.FirstWaiter
		if len(waiters) > 0 {
			first.Origin = waiters[0].origin()
		}
		holders = recipelayout.PermitHolders(holders, znode.origin, permits, first)
	} else {
		if read && !hasCount {
			return nil
		}

		// This is the layout of kazoo's Semaphore.
		holders, held = r.readZnodes(childPaths(path, filterNames(top.Children, recipelayout.IsHexUUID)), wantValue)
		slices.SortFunc(holders, byCreation)
		waiters, queued = r.readContenders(path + recipelayout.KazooWaitersSuffix)
	}

	recipe.setHolders(holders, read && held)
	recipe.setWaiters(waiters, read && queued)

	switch {
	case len(holders) > 0:
		recipe.State = Held
	case len(waiters) > 0:
		recipe.State = Waiting
	}
	return recipe
}

func (z znode) origin() recipelayout.Origin {
	return recipelayout.Origin{Session: z.Stat.EphemeralOwner, Czxid: z.Stat.Czxid}
}
