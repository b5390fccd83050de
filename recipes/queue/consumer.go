package queue

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Consumer takes items from a queue. It is not safe for concurrent use, but the items that it returns may be
// passed to other goroutines.
//
// A Consumer works from a cached list of entry names, which it refreshes periodically. It normally takes the
// first entry. If another consumer has already claimed that entry (a collision), it partitions the entries
// into buckets by the hash of their names, and takes entries from one random bucket only. There are 4 buckets
// after the first collision, 16 after the next, and so on, so consumers spread out without coordinating. The
// number of buckets is halved after each second without a collision.
type Consumer struct {
	q               *Queue
	candidates      []entry   // cached list of the unclaimed entries, in delivery order
	cursor          int       // entries before this index are taken or belong to other buckets
	readAt          time.Time // when the list was read; zero if it must be read again
	pickedSinceRead bool      // an entry has been picked since the list was read
	listing         listing   // the source of the list
	nextDue         time.Time // when the first delay ends; zero if there is none

	bucketCount uint32    // number of buckets that the entries are partitioned into
	bucket      uint32    // selects this consumer's bucket, modulo bucketCount
	collidedAt  time.Time // time of the last collision, or of the last halving of bucketCount
	collisions  int       // number of consecutive collisions

	// entriesToSkip, if set, returns the names of the entries that this consumer should leave to other
	// consumers for now.
	entriesToSkip func(context.Context, []entry) (map[string]bool, error)
	recheckDelay  time.Duration // delay before rereading the list; 0 if no entries were skipped

	aclPrefetched bool // the ACL for the first claim has been prefetched
	layoutChecked bool // the queue is known to have the expected layout
	idle          idleWaiter
}

const (
	maxBuckets          = 256
	bucketDecayInterval = time.Second      // collision-free time after which the number of buckets is halved
	listMaxAge          = time.Second      // age at which the cached list is reread
	maxAgePerItem       = time.Millisecond // added to listMaxAge for each entry, because a long list is expensive to reread
	maxCollisions       = 4                // consecutive collisions after which the list is reread
)

// NewConsumer returns a consumer of the queue. It sends no request.
func (q *Queue) NewConsumer() *Consumer {
	return &Consumer{q: q, bucketCount: 1, idle: idleWaiter{q: q}}
}

// TryNext claims the next item. It fails with ErrEmpty if there is none.
func (k *Consumer) TryNext(ctx context.Context) (*Item, error) {
	return firstItem(k.tryClaim(ctx, true, 1))
}

func firstItem(items []*Item, err error) (*Item, error) {
	if len(items) == 0 {
		return nil, err
	}
	return items[0], err
}

// tryClaim claims up to limit items without waiting. It may return items together with the error from another
// claim. If sync is set, it syncs before returning ErrEmpty, so that it cannot miss an earlier push by
// another client.
func (k *Consumer) tryClaim(ctx context.Context, sync bool, limit int) ([]*Item, error) {
	for {
		e, ok := k.pick()
		for tries := 0; !ok; tries++ {
			if (tries > 0 && !sync) || tries > 1 {
				return nil, cmp.Or(k.checkLayout(ctx), ErrEmpty)
			}
			if tries == 1 {
				if err := k.q.retryRead(ctx, func() error { return k.q.conn.Sync(ctx, k.q.path) }); err != nil {
					return nil, err
				}
			}
			if err := k.refreshAndFilter(ctx); err != nil {
				return nil, err
			}
			e, ok = k.pick()
		}
		if items, err := k.claimEach(ctx, append([]string{e.name}, k.pickNames(limit-1)...)); len(items) > 0 || err != nil {
			return items, err
		}
	}
}

// pickNames removes up to limit entries from the cached list and returns their names.
func (k *Consumer) pickNames(limit int) (names []string) {
	for len(names) < limit {
		e, ok := k.pick()
		if !ok {
			break
		}
		names = append(names, e.name)
	}
	return names
}

// claimEach claims entries in one round trip and returns the usable items, in order. Each claim is a separate
// transaction, so that losing one entry to another consumer does not fail the rest.
func (k *Consumer) claimEach(ctx context.Context, names []string) ([]*Item, error) {
	if len(names) > 1 {
		k.q.conn.Prepare(ctx) // prefetch the queue's ACL, so that the concurrent claims do not each read it
	}
	items := make([]*Item, len(names))
	var collided, replaced atomic.Bool
	err := forEachConcurrently(names, func(n int, name *string) error {
		item, err := k.q.claimEntry(ctx, *name)
		if errors.Is(err, errTaken) {
			collided.Store(true)
			return nil
		}
		if err != nil {
			return err
		}
		ok, err := item.decodeOrReplace(ctx)
		if ok {
			items[n] = item
		} else {
			replaced.Store(true)
		}
		return err
	})
	items = slices.DeleteFunc(items, func(i *Item) bool { return i == nil })
	for _, name := range names { // this consumer or another has claimed them; see dropDeleted
		k.listing.claimed[name] = true
	}
	if collided.Load() {
		k.recordCollision()
	}
	if len(items) > 0 {
		k.collisions = 0
	}
	if replaced.Load() { // an entry may have been split into new entries
		k.readAt = time.Time{}
	}
	return items, err
}

// minRecheckDelay is the minimum interval between rereads of a list with skipped entries.
const minRecheckDelay = 250 * time.Millisecond

// refreshAndFilter rereads the cached list and then removes the entries selected by entriesToSkip.
func (k *Consumer) refreshAndFilter(ctx context.Context) error {
	began := time.Now()
	k.recheckDelay = 0
	if err := k.refresh(ctx); err != nil || k.entriesToSkip == nil {
		return err
	}
	skipped, err := k.entriesToSkip(ctx, k.candidates)
	if len(skipped) > 0 {
		k.candidates = slices.DeleteFunc(k.candidates, func(e entry) bool { return skipped[e.name] })
		k.recheckDelay = minRecheckDelay + 9*time.Since(began)
	}
	return err
}

// waitForItems returns when there may be an item to take.
func (k *Consumer) waitForItems(ctx context.Context) error {
	if k.recheckDelay == 0 {
		return k.idle.wait(ctx, &k.listing, k.nextDue)
	}
	// Only the first idle consumer watches the queue. This consumer is skipping entries, so it must not block
	// the idle consumers behind it.
	if err := k.idle.leave(ctx); err != nil {
		return err
	}
	await.Sleep(ctx, k.recheckDelay)
	return context.Cause(ctx)
}

// checkLayout is called when the queue appears to be empty. It fails with ErrLayout if the items are stored
// in a different layout, and with ErrNone if the queue does not exist.
func (k *Consumer) checkLayout(ctx context.Context) error {
	if k.layoutChecked {
		return nil
	}
	err := k.q.checkLayout(ctx, len(k.listing.entries))
	k.layoutChecked = err == nil
	return noNodeAsErrNone(err)
}

// pick removes and returns the next entry in the cached list. It reports false if the list is exhausted or
// stale.
func (k *Consumer) pick() (entry, bool) {
	if k.collisions >= maxCollisions || time.Since(k.readAt) > listMaxAge+time.Duration(len(k.candidates))*maxAgePerItem {
		return entry{}, false
	}
	if k.bucketCount > 1 && time.Since(k.collidedAt) > bucketDecayInterval {
		k.bucketCount = k.bucketCount / 2
		k.collidedAt = time.Now()
		k.cursor = 0
	}
	if e, ok := k.pickFromBucket(); ok || k.pickedSinceRead || len(k.candidates) == 0 {
		return e, ok
	}
	// There are entries, but none in this consumer's bucket, so switch buckets.
	k.bucket, k.cursor = k.candidates[rand.IntN(min(len(k.candidates), int(2*k.bucketCount)))].hash, 0
	return k.pickFromBucket()
}

// pickFromBucket removes and returns the first entry in this consumer's bucket.
func (k *Consumer) pickFromBucket() (entry, bool) {
	for ; k.cursor < len(k.candidates); k.cursor++ {
		e := &k.candidates[k.cursor]
		if e.name != "" && e.hash%k.bucketCount == k.bucket%k.bucketCount {
			found := *e
			e.name, k.pickedSinceRead = "", true
			return found, true
		}
	}
	return entry{}, false
}

// recordCollision notes a lost race for an entry. It increases the number of buckets and picks a new one.
func (k *Consumer) recordCollision() {
	k.collisions++
	k.collidedAt = time.Now()
	k.bucketCount = min(4*k.bucketCount, maxBuckets)
	k.bucket, k.cursor = rand.Uint32(), 0
}

// decodeOrReplace decodes an item that was just claimed, and reports whether the caller can work on it. It
// returns false if it had to replace the znode instead. A Curator znode that contains several items is split
// into one znode per item, and a znode that cannot be decoded becomes a dead letter.
func (i *Item) decodeOrReplace(ctx context.Context) (bool, error) {
	items, err := i.q.layout.decodeItems(i.encodedItem)
	if err == nil && len(items) == 1 {
		i.Data = items[0]
		return true, nil
	}
	ctx, cancel := i.q.cleanupContext(ctx)
	defer cancel()
	if err != nil {
		err = i.Bury(ctx, err.Error())
	} else {
		parts := []wire.MultiOp{txn.Delete(i.Path())}
		for _, item := range items {
			parts = append(parts, txn.CreateSequential(i.q.entryPath(i.q.layout.requeuePrefix(i.Name)), i.q.layout.encodeItem(item)))
		}
		err = i.releaseClaim(ctx, parts...)
	}
	if errors.Is(err, ErrNotClaimed) || errors.Is(err, ErrBad) {
		err = nil // the claim or the item is gone, so there is nothing left to do
	}
	return false, err
}

// Next claims the next item, blocking until one is available. If drain is set, it fails with ErrEmpty once
// the queue has no waiting, claimed or delayed items.
func (k *Consumer) Next(ctx context.Context, drain bool) (*Item, error) {
	return firstItem(k.nextItems(ctx, drain, func() int { return 1 }))
}

// nextItems is like Next, but claims up to capacity() items. Like tryClaim, it may return both items and an
// error.
func (k *Consumer) nextItems(ctx context.Context, drain bool, capacity func() int) ([]*Item, error) {
	for {
		items, err := k.tryClaim(ctx, drain, capacity()) // without drain, a watch reports later pushes
		switch {
		case err == nil, !errors.Is(err, ErrEmpty), drain && len(k.listing.entries) == 0:
			// Leave the wait queue of idle consumers, so that the next one starts watching for items.
			if cause := k.idle.leave(ctx); cause != nil && err == nil {
				_ = forEachConcurrently(items, func(_ int, i **Item) error {
					k.q.undoClaims(ctx, (*i).Name)
					return nil
				})
				return nil, cause
			}
			return items, err
		case errors.Is(err, ErrNone):
			switch created := k.q.awaitCreation(ctx); {
			case errors.Is(created, ErrEmpty):
				return nil, err // the caller's wait has timed out
			case created != nil:
				return nil, created
			}
			continue
		}
		if err := k.waitForItems(ctx); err != nil {
			return nil, err
		}
	}
}

// Close removes the consumer from the queue of idle consumers. Closing the session has the same effect.
func (k *Consumer) Close() {
	if k.idle.node == "" {
		return
	}
	_ = cleanup.Run(k.q.conn, k.idle.processExit, k.q.path, func(ctx context.Context) error {
		if err := k.idle.leave(ctx); k.idle.processExit != nil {
			return err
		}
		return nil // the caller may have other uses for the session, so a failure must not close it
	})
}
