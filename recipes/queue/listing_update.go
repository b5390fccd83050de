package queue

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

const (
	minEntriesToReuse = 2000 // a shorter list costs the servers less than the reads that check its entries
	namesPerProbe     = 2    // checking one entry transfers about as many bytes as this many names in a listing
	extraProbes       = 16   // consumers that have collided take entries from behind the front
)

// updateListing is like readListing, but reuses the entries of old if nothing has been pushed since. It always
// rereads the claims and delays, so a released or retried item keeps its place in the order.
func (q *Queue) updateListing(ctx context.Context, old listing) (listing, error) {
	if len(old.entries) < minEntriesToReuse {
		return q.readListing(ctx)
	}

	found, err := q.readAll(ctx, []string{q.entriesDir}, ops.Want{Stat: true})
	if err != nil {
		return listing{}, err
	}

	was, now := old.entriesStat, found[0].Stat
	deleted := old.deleted + int(was.NumChildren-now.NumChildren)
	if pushedBetween(was, now) || deleted*namesPerProbe >= int(now.NumChildren) {
		return q.readListing(ctx)
	}

	n := listing{entries: slices.Clone(old.entries), entriesStat: now, deleted: deleted}
	if err := q.readClaims(ctx, &n); err != nil {
		return n, err
	}
	if ok, err := q.dropDeleted(ctx, &n, old.Claimed); ok || err != nil {
		return n, err
	}

	return q.readListing(ctx)
}

// pushedBetween reports whether an entry was created between two Stats of the entries' parent.
func pushedBetween(was, now ops.Stat) bool {
	// Creating a child increments both Cversion and NumChildren. Deleting one leaves their sum unchanged.
	return now.Czxid != was.Czxid || now.Cversion+now.NumChildren != was.Cversion+was.NumChildren
}

// dropDeleted removes finished entries from n. It checks the entries that have lost their claim, and then those
// at the front, where other consumers work. A deleted entry that it misses costs a failed claim. It reports
// false if the caller must list all entries again, as when a user has deleted an item.
func (q *Queue) dropDeleted(ctx context.Context, n *listing, wasClaimed map[string]bool) (ok bool, err error) {
	var paths, front []string
	for _, e := range n.entries {
		switch {
		case n.Claimed[e.name]:
		case wasClaimed[e.name]:
			paths = append(paths, q.entryPath(e.name))
		case len(front) < 2*n.deleted+extraProbes:
			front = append(front, q.entryPath(e.name))
		}
	}
	if unexplained := n.deleted - len(paths); unexplained > 0 {
		paths = append(paths, front[:min(2*unexplained+extraProbes, len(front))]...)
	}

	found, err := q.readAll(ctx, paths, ops.Want{Children: true}) // unlike exists, this read is batched
	gone := make(map[string]bool)
	for i, f := range found {
		if errors.Is(f.Err, ops.ErrNoNode) {
			name := ops.Base(paths[i])
			gone[name], ok = true, ok || !wasClaimed[name]
		}
	}

	n.entries = slices.DeleteFunc(n.entries, func(e entry) bool { return gone[e.name] })
	n.deleted -= len(gone)
	return ok || n.deleted <= 0, err
}
