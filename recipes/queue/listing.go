package queue

import (
	"cmp"
	"context"
	"errors"
	"hash/fnv"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/rollback"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// listing is the state of a queue as derived from its znode names.
type listing struct {
	entries []entry // the items' znodes, in delivery order
	recipelayout.QueueState

	entriesStat, claimsStat ops.Stat // of the parent znodes
	deleted                 int      // number of entries that no longer existed at entriesStat; see updateListing
}

// hashName returns the hash that assigns an entry to a bucket; see picker. It is the same in every process.
func hashName(name string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name)) // writing to a hash cannot fail
	return h.Sum32()
}

// readListing lists the entries, claims and delays concurrently.
func (q *Queue) readListing(ctx context.Context) (n listing, err error) {
	var wg sync.WaitGroup
	var names []string
	wg.Go(func() { names, n.entriesStat, err = q.childrenAndStat(ctx, q.entriesDir) })
	claimsErr := q.readClaims(ctx, &n)
	wg.Wait()

	for _, name := range names {
		if e, ok := q.layout.parseEntry(name); ok {
			e.hash = hashName(name)
			n.entries = append(n.entries, e)
		}
	}
	slices.SortFunc(n.entries, func(a, b entry) int { return cmp.Compare(a.sortKey, b.sortKey) })
	return n, cmp.Or(err, claimsErr)
}

// readClaims lists the claims and delays concurrently, and stores them in n.
func (q *Queue) readClaims(ctx context.Context, n *listing) (err error) {
	var wg sync.WaitGroup
	var claims []string
	wg.Go(func() { claims, n.claimsStat, err = q.childrenAndStat(ctx, q.claimsDir) })
	delays, delaysErr := q.children(ctx, q.metaPath(recipelayout.QueueDelayed))
	wg.Wait()

	n.QueueState = recipelayout.ParseQueueState(claims, delays)
	return cmp.Or(err, delaysErr)
}

// stateOf returns the current state of an entry, and its due time if it has one.
func (l *listing) stateOf(e entry) (recipelayout.ItemState, time.Time) {
	return l.Item(e.name, e.due, time.Now())
}

// orphanedDelays returns the entries that were deleted while they were delayed, once the delay has elapsed. A
// delay hides its entry with a persistent claim, which would otherwise stay forever.
func (l *listing) orphanedDelays() (orphans []entry) {
	if len(l.Delays) == 0 {
		return nil
	}

	delayNames := maps.Clone(l.Delays)
	for _, e := range l.entries {
		delete(delayNames, e.name)
	}

	for name := range delayNames {
		e := entry{name: name}
		if _, due := l.stateOf(e); time.Now().After(due) {
			orphans = append(orphans, e)
		}
	}
	return orphans
}

// refresh rereads the consumer's cached list of unclaimed entries. It also makes up to maxInFlight entries
// available again whose delay has elapsed.
func (c *Consumer) refresh(ctx context.Context) error {
	c.requestedAt = time.Now()
	marks := c.q.lineCache.get().names
	var acl sync.WaitGroup
	if !c.aclPrefetched { // prefetch the queue's ACL for the first claim; later claims read it along with their write
		c.aclPrefetched = true
		acl.Go(func() { c.q.conn.Prepare(ctx) })
	}
	n, err := c.q.updateListing(ctx, c.listing)
	acl.Wait()
	if err == nil {
		err = c.q.retryRead(ctx, func() error { return rollback.DetectorOf(ctx).Check(ctx, c.q.conn) })
	}
	if err != nil {
		return err
	}

	rollback.DetectorOf(ctx).Observe(c.q.entriesDir, n.entriesStat.Pzxid)
	c.q.removeLineMarks(ctx, marks, n.entries)

	c.picker.reset()
	c.listing = n
	c.nextDue = time.Time{}

	var elapsed []entry
	for _, e := range n.entries {
		switch state, due := n.stateOf(e); state {
		case recipelayout.ItemWaiting:
			c.picker.add(e)
		case recipelayout.ItemElapsed:
			if len(elapsed) < maxInFlight {
				elapsed = append(elapsed, e)
				c.picker.add(e)
			}
		case recipelayout.ItemDelayed:
			if c.nextDue.IsZero() || due.Before(c.nextDue) {
				c.nextDue = due
			}
		case recipelayout.ItemTaken:
		}
	}

	for batch := range slices.Chunk(append(elapsed, n.orphanedDelays()...), maxInFlight) {
		if err := c.q.endDelays(ctx, batch, n.Delays); err != nil {
			return err
		}
	}
	return nil
}

// endDelays makes delayed entries available by deleting their delay znodes and persistent claims. It is not an
// error if another consumer has already done so. It tries a single transaction first, because a broken worker can
// leave thousands of delays behind.
func (q *Queue) endDelays(ctx context.Context, entries []entry, delayNames map[string]string) error {
	var all []wire.MultiOp
	for _, e := range entries {
		all = append(all, txn.Delete(q.metaPath(recipelayout.QueueDelayed, delayNames[e.name])), txn.Delete(q.claimPath(e.name)))
	}

	err := q.write(ctx, all, q.appliedIfDeleted(ctx, all[0].Path))
	cause, hasCause := errors.AsType[*ops.Error](err)
	switch {
	case errors.Is(err, ops.ErrNoNode) && hasCause && cause.Path == all[0].Path:
		// Another consumer has probably ended the same delays. If any remain, the next listing shows them.
		return nil
	case len(entries) > 1 && (errors.Is(err, ops.ErrNoNode) || errors.Is(err, ops.ErrTooLarge)):
		return forEachConcurrently(entries, func(i int, _ *entry) error { return q.endDelays(ctx, entries[i:i+1], delayNames) })
	case errors.Is(err, ops.ErrNoNode):
		return nil
	}
	return err
}
