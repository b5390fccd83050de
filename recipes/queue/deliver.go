package queue

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/reserve"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/owned"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Limits on the batch of items that Deliver claims at once. A slow reader gets smaller batches, because
// claimed items are unavailable to other consumers, and items that were already read may be redelivered if
// this process is killed.
const (
	maxBatchItems = 256                    // number of items
	maxBatchBytes = 1 << 20                // estimated from the mean item size of the previous batch
	maxBatchTime  = 100 * time.Millisecond // time spent delivering one batch
)

// Deliver calls f with item, which this consumer must have claimed, and then with the following items in the
// queue. It stops after limit items in total or when the queue is empty; a limit of 0 means no limit. An item
// is deleted after f returns nil for it. If f fails, that item and all later ones stay in the queue, and
// Deliver returns the error. Claims and deletions are batched into transactions. During an outage, a deletion is
// retried for up to one session timeout, so that the item is not delivered again.
//
// Deliver ends all its items, even if f panics. It closes the Conn if it cannot delete their claims.
func (c *Consumer) Deliver(ctx context.Context, item *Item, limit int, f func(*Item) error) error {
	if item.claim.ended.Load() {
		return item.errNotClaimed()
	}

	batch, delivered := []*Item{item}, 0
	var openErr error // reported after the usable items of the same batch are delivered

	// Claims remain at this point only if f has panicked.
	defer func() {
		last, cancel := c.q.cleanupContext(ctx)
		defer cancel()
		c.q.dropClaims(last, batch...)
	}()

	for {
		began, bytes := time.Now(), 0
		var err error
		n := 0
		for n < len(batch) && (n == 0 || time.Since(began) < maxBatchTime) {
			if err = f(batch[n]); err != nil {
				break
			}
			bytes += len(batch[n].Data)
			n++
		}

		keptUp := n == len(batch) && time.Since(began) < maxBatchTime // measured here to exclude server latency
		err = errors.Join(err, openErr, c.q.endBatch(ctx, batch, n))
		if n < len(batch) {
			c.picker.recordRelease()
		}
		delivered += n
		if err != nil || delivered == limit {
			return err
		}

		size := max(1, n/2)
		if keptUp {
			size = min(2*n, maxBatchItems, max(1, maxBatchBytes*n/max(bytes, 1)))
		}
		if limit > 0 {
			size = min(size, limit-delivered)
		}

		batch, openErr = c.tryClaimBatch(ctx, size)
		if errors.Is(openErr, ErrEmpty) {
			return nil
		}
		if len(batch) == 0 {
			return openErr
		}
	}
}

// endBatch deletes the first n items of a batch and releases the others. It does so even if ctx is done, so that the
// delivered items are not delivered again.
func (q *Queue) endBatch(ctx context.Context, batch []*Item, n int) error {
	ctx, cancel := q.cleanupContext(ctx)
	defer cancel()

	deleteErr := q.deleteClaimedItems(ctx, batch[:n])
	releaseErr := forEachConcurrently(batch[n:], func(_ int, i **Item) error {
		return (*i).releaseClaim(session.WithoutFence(ctx), (*i).uncountClaimOp())
	})

	q.dropClaims(ctx, batch...)
	return errors.Join(deleteErr, releaseErr)
}

// tryClaimBatch claims up to size items without waiting, or fails with ErrEmpty if there are none. If
// decodeOrReplace fails for an item, tryClaimBatch returns that error together with the usable items.
func (c *Consumer) tryClaimBatch(ctx context.Context, size int) ([]*Item, error) {
	if size > 1 {
		if batch, err := c.claimFromList(ctx, size); len(batch) > 0 || err != nil {
			return batch, err
		}
	}

	// TryNext rereads the list, competes with other consumers, and reports a persistent error.
	first, err := c.TryNext(ctx)
	if err != nil {
		return nil, err
	}

	rest, err := c.claimFromList(ctx, size-1)
	return append([]*Item{first}, rest...), err
}

// claimFromList claims up to size entries of the cached list in one transaction. It returns no items if the list is
// exhausted or stale, or if the transaction fails. The error comes from decodeOrReplace.
func (c *Consumer) claimFromList(ctx context.Context, size int) (batch []*Item, openErr error) {
	claimed, err := c.q.claimAll(ctx, c.picker.pick(size))
	if err != nil {
		c.picker.recordFailedBatch(c.wantsTickets()) // a persistent error will surface on the next claim
	}

	for _, i := range claimed {
		ok, err := i.decodeOrReplace(ctx)
		if ok {
			batch = append(batch, i)
		} else {
			c.picker.recordClaims(claimResult{replaced: true}, c.wantsTickets())
		}
		openErr = errors.Join(openErr, err)
	}
	return batch, openErr
}

// claimAll claims the named entries in one transaction. It claims none of them if any is missing or already
// claimed.
func (q *Queue) claimAll(ctx context.Context, names []string) ([]*Item, error) {
	if len(names) == 0 {
		return nil, nil
	}

	// Waiting for one name while holding others could deadlock with another batch.
	var reserved []*reserve.Name
	defer func() { freeAll(reserved) }()
	for _, name := range names {
		r := reserve.Try(q.conn.Conn, q.claimPath(name))
		if r == nil {
			return nil, errTaken
		}
		reserved = append(reserved, r)
		if r.Owner != nil {
			return nil, errTaken
		}
	}

	clientName := []byte(q.clientName)
	var claims []wire.MultiOp
	paths := make([]string, len(names))
	for i, name := range names {
		paths[i] = q.entryPath(name)
		mark := ops.Join(paths[i], "try")
		claims = append(claims, txn.CreateEphemeral(q.claimPath(name), clientName), txn.Create(mark, nil), txn.Delete(mark))
	}

	var (
		found []ops.Found
		seen  entryWatch
	)
	err := q.writeFunc(ctx, claims, func() (bool, error) { return q.holdsClaim(ctx, names[0]) }, func() (err error) {
		seen.reconnected = q.conn.Changed()
		found, seen.change, err = q.conn.MultiThenGetAllW(ctx, claims, paths[0], paths[1:]...)
		seen.setAt = time.Now()
		return err
	})
	if isOutcomeUnknown(err) {
		q.undoClaims(ctx, names...)
	}
	if err != nil {
		return nil, err
	}

	// If the connection was lost, the reads that followed the claim have failed too.
	if len(found) == 0 || slices.ContainsFunc(found, func(f ops.Found) bool { return f.Err != nil }) {
		seen = entryWatch{}
		if found, err = q.conn.ReadAll(ctx, paths, ops.Want{Data: true}); err != nil {
			q.undoClaims(ctx, names...)
			return nil, err
		}
	}

	var items []*Item
	for i, f := range found {
		if f.Err != nil { // deleted by a client that ignores claims
			q.cleanUp(ctx, func(ctx context.Context) error { return owned.Delete(ctx, q.conn.Conn, q.claimPath(names[i])) })
			continue
		}

		item := q.newClaimedItem(names[i], f.Data, f.Stat)
		if i == 0 {
			item.watch = seen
		}
		reserved[i].Owner = item.claim
		items = append(items, item)
	}
	return items, nil
}

func freeAll(reserved []*reserve.Name) {
	for _, r := range reserved {
		r.Free()
	}
}

// deleteClaimedItems deletes claimed items in one transaction. If a znode is missing, it falls back to deleting the items
// individually, so that one missing item does not block the rest.
func (q *Queue) deleteClaimedItems(ctx context.Context, items []*Item) error {
	if len(items) == 0 {
		return nil
	}
	if len(items) == 1 {
		return items[0].Done(ctx)
	}

	err := q.deleteTogether(ctx, items)
	if !errors.Is(err, ops.ErrNoNode) && !errors.Is(err, ErrNotClaimed) {
		return err
	}
	return forEachConcurrently(items, func(_ int, i **Item) error { return (*i).Done(ctx) })
}

// deleteTogether deletes claimed items in one transaction.
func (q *Queue) deleteTogether(ctx context.Context, items []*Item) error {
	// commitRelease checks the identity of this item. Its watch usually saves a read.
	first := items[0]

	// A fixed order of reservations prevents a deadlock with another batch.
	items = slices.SortedFunc(slices.Values(items), func(a, b *Item) int { return cmp.Compare(a.Name, b.Name) })

	var reserved []*reserve.Name
	defer func() { freeAll(reserved) }()
	var all []wire.MultiOp
	for _, i := range items {
		r, err := i.reserveHeld(ctx)
		if err != nil {
			return err
		}
		reserved = append(reserved, r)
		all = append(all, txn.Delete(q.claimPath(i.Name)), txn.Delete(i.Path()))
	}

	err := q.commitRelease(ctx, first, all)
	for n, i := range items {
		i.recordRelease(reserved[n], err)
	}
	return err
}
