package queue

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/ops"
)

const (
	minEntriesToReuse = 100 // a shorter list is not worth the extra round trips
	namesPerProbe     = 2   // checking one entry transfers about as many bytes as this many names in a listing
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
	// Creating a child increments both Cversion and NumChildren. Deleting one leaves their sum unchanged.
	was, now := old.entriesStat, found[0].Stat
	pushed := now.Czxid != was.Czxid || now.Cversion+now.NumChildren != was.Cversion+was.NumChildren
	deleted := old.deleted + int(was.NumChildren-now.NumChildren)
	if pushed || deleted*namesPerProbe >= int(now.NumChildren) {
		return q.readListing(ctx)
	}
	n := listing{entries: slices.Clone(old.entries), entriesStat: now, deleted: deleted}
	if err := q.readClaims(ctx, &n); err != nil {
		return n, err
	}
	if err := q.dropDeleted(ctx, &n); err != nil {
		return n, err
	}
	if deleted > 0 && n.deleted == deleted { // without progress, a consumer could try the same deleted entries forever
		return q.readListing(ctx)
	}
	return n, nil
}

// dropDeleted removes finished entries from n. Consumers work from the front, so it checks growing batches of
// unclaimed entries from there, until it has passed the deleted ones. A deleted entry that it misses costs only
// a failed claim.
func (q *Queue) dropDeleted(ctx context.Context, n *listing) error {
	unchecked := slices.DeleteFunc(slices.Clone(n.entries), func(e entry) bool { return n.claimed[e.name] })
	unchecked = unchecked[:min(len(unchecked), len(n.entries)/namesPerProbe)]
	gone := make(map[string]bool)
	for extra := 1; len(gone) < n.deleted && len(unchecked) > 0; extra *= 2 {
		paths := make([]string, min(n.deleted-len(gone)+extra-1, len(unchecked)))
		for i := range paths {
			paths[i] = q.entryPath(unchecked[i].name)
		}
		found, err := q.readAll(ctx, paths, ops.Want{Children: true}) // unlike exists, this read is batched
		if err != nil {
			return err
		}
		before := len(gone)
		for i, f := range found {
			if errors.Is(f.Err, ops.ErrNoNode) {
				gone[unchecked[i].name] = true
			}
		}
		if before > 0 && len(gone) == before {
			break
		}
		unchecked = unchecked[len(paths):]
	}
	n.entries = slices.DeleteFunc(n.entries, func(e entry) bool { return gone[e.name] })
	n.deleted -= len(gone)
	return nil
}
