package queue

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Consumer takes items from a queue. It is not safe for concurrent use, but the items that it returns may be
// passed to other goroutines.
//
// A Consumer works from a cached list of entry names, which it refreshes periodically. The package documentation
// describes the order in which it takes the items.
type Consumer struct {
	q            *Queue
	picker       picker    // has the cached list, and decides when to reread it
	listing      listing   // the source of the list
	requestedAt  time.Time // when the list was last requested
	nextDue      time.Time // when the first delay ends; zero if there is none
	lastReserved string    // the last entry that was skipped because of errReserved, if any

	// entriesToSkip, if set, returns the names of the entries that this consumer should leave to other
	// consumers for now, and the minimum time until it should be asked again.
	entriesToSkip func(context.Context, []entry) (map[string]bool, time.Duration, error)
	recheckDelay  time.Duration // delay before rereading the list; 0 if no entries were skipped
	// decline, if set, is called before each claim, and reports whether to leave the entry to other consumers.
	decline func(ctx context.Context, name string) bool

	aclPrefetched bool // the ACL for the first claim, or the first after a wait, has been prefetched
	layoutChecked bool // the queue is known to have the expected layout
	idle          idleWaiter
}

// maxLostLists is the number of consecutive lists without a successful claim after which a consumer may be surplus.
const maxLostLists = 2

// NewConsumer returns a consumer of the queue. It sends no request.
func (q *Queue) NewConsumer() *Consumer {
	return &Consumer{q: q, picker: newPicker(), idle: idleWaiter{q: q}}
}

// TryNext claims the next item. It fails with ErrEmpty if there is none.
func (c *Consumer) TryNext(ctx context.Context) (*Item, error) {
	return firstItem(c.tryClaim(ctx, true, 1))
}

func firstItem(items []*Item, err error) (*Item, error) {
	if len(items) == 0 {
		return nil, err
	}
	return items[0], err
}

// tryClaim claims up to limit items without waiting. It may return items together with the error from another
// claim. If sync is set, it syncs before returning ErrEmpty, so that it cannot miss an earlier push by
// another client. Otherwise the caller must be about to wait, and ErrEmpty can also mean that other consumers
// keep up with the pushes.
func (c *Consumer) tryClaim(ctx context.Context, sync bool, limit int) ([]*Item, error) {
	c.picker.begin(c.wantsTickets())

	s := search{sync: sync, limit: limit}
	for {
		var items []*Item
		var err error
		switch next := c.picker.next(limit, c.wantsTickets(), s.listsRead > 0); next.kind {
		case claimNames:
			items, err = c.claimEach(ctx, next.names)
		case drawTickets:
			// The first entry went to the winner of the collision, which drew no ticket.
			items, err = c.claimByTicket(ctx, next.tickets, c.listing.claimsStat.Version, nil)
		case rereadList:
			items, err = c.claimFromNewList(ctx, &s)
		}

		if len(items) > 0 || err != nil {
			return items, err
		}
	}
}

// search is the state of one call to tryClaim.
type search struct {
	sync      bool
	limit     int
	listsRead int
	previous  ops.Stat // of the entries' parent, in the list before the cached one
}

// claimFromNewList rereads the list and claims its first entries. It fails with ErrEmpty if there are none, or if the
// consumer should wait in line instead.
func (c *Consumer) claimFromNewList(ctx context.Context, s *search) ([]*Item, error) {
	if !s.sync && s.listsRead >= maxLostLists && c.isSurplus(s.previous) {
		c.picker.recordPause()
		return nil, ErrEmpty
	}
	if s.listsRead > 0 {
		if err := c.awaitLastReserved(ctx); err != nil {
			return nil, err
		}
	}

	s.previous = c.listing.entriesStat
	s.listsRead++

	names, err := c.pickFromNewList(ctx, s.sync, s.limit)
	if err != nil {
		return nil, err
	}
	return c.claimEach(ctx, names)
}

// pickFromNewList rereads the list and picks up to limit entries, or fails with ErrEmpty. If sync is set, an empty list
// is read a second time, after a sync.
func (c *Consumer) pickFromNewList(ctx context.Context, sync bool, limit int) ([]string, error) {
	if err := c.refreshAndFilter(ctx); err != nil {
		return nil, err
	}
	if names := c.picker.pick(limit); len(names) > 0 {
		return names, nil
	}
	if !sync {
		return nil, cmp.Or(c.checkLayout(ctx), ErrEmpty)
	}

	if err := c.q.retryRead(ctx, func() error { return c.q.conn.Sync(ctx, c.q.path) }); err != nil {
		return nil, err
	}
	return c.pickFromNewList(ctx, false, limit)
}

// awaitLastReserved waits until the entry that the consumer skipped last is no longer reserved. Claims can wait for
// the Conn's reply budget for several round trips. Until they are sent, every new list offers the same entries.
func (c *Consumer) awaitLastReserved(ctx context.Context) error {
	if c.lastReserved == "" {
		return nil
	}

	name, err := c.q.reserveClaim(ctx, c.lastReserved)
	if err != nil {
		return err
	}

	name.Free()
	c.lastReserved = ""
	return nil
}

// isSurplus is called for a consumer that has lost its races in several lists. It reports whether the consumer should
// wait in line. In a steady stream, every list has a new entry, so consumers that are not needed would never find the
// queue empty, and would all race for each item. previous is the entries' Stat in the list before the cached one.
func (c *Consumer) isSurplus(previous ops.Stat) bool {
	canJoinLine := c.idle.node == "" && c.recheckDelay == 0
	return canJoinLine && !c.picker.hasBacklog() && pushedBetween(previous, c.listing.entriesStat)
}

// claimEach claims entries in one round trip and returns the usable items, in order. Each claim is a separate
// transaction, so that losing one entry to another consumer does not fail the rest.
func (c *Consumer) claimEach(ctx context.Context, names []string) ([]*Item, error) {
	if len(names) > 1 {
		c.q.conn.Prepare(ctx) // prefetch the queue's ACL, so that the concurrent claims do not each read it
	}

	items, declined := make([]*Item, len(names)), make([]bool, len(names))
	reserved := make([]bool, len(names))
	var collided, replaced atomic.Bool
	err := forEachConcurrently(names, func(n int, name *string) error {
		if c.q.finished.hasSince(*name, c.requestedAt) {
			return nil
		}

		declined[n] = c.decline != nil && c.decline(ctx, *name)
		if declined[n] {
			return nil
		}

		item, err := c.q.claimEntry(ctx, *name)
		switch {
		case errors.Is(err, errReserved): // no request was wasted, so this is no reason to spread out or reread the list
			reserved[n] = true
			return nil
		case errors.Is(err, errTaken):
			collided.Store(true)
			return nil
		case err != nil:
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
	for n, name := range names {
		if !declined[n] { // this consumer or another has claimed it; see dropDeleted
			c.listing.Claimed[name] = true
		}
		if reserved[n] {
			c.lastReserved = name
		}
	}

	result := claimResult{gotItem: len(items) > 0, collided: collided.Load(), replaced: replaced.Load()}
	c.picker.recordClaims(result, c.wantsTickets())
	return items, err
}

// minRecheckDelay is the minimum interval between rereads of a list with skipped entries.
const minRecheckDelay = 250 * time.Millisecond

// refreshAndFilter rereads the cached list and then removes the entries selected by entriesToSkip.
func (c *Consumer) refreshAndFilter(ctx context.Context) error {
	began := time.Now()
	c.recheckDelay = 0
	if err := c.refresh(ctx); err != nil || c.entriesToSkip == nil {
		return err
	}

	var err error
	c.picker.filter(func(list []entry) (skipped map[string]bool) {
		var recheck time.Duration
		skipped, recheck, err = c.entriesToSkip(ctx, list)
		if len(skipped) > 0 {
			c.recheckDelay = max(minRecheckDelay, recheck) + 9*time.Since(began)
		}
		return skipped
	})
	return err
}

// pause is called when the consumer's worker stops claiming for a while.
func (c *Consumer) pause() { c.picker.recordPause() }

// waitForItems returns when there may be an item to take.
func (c *Consumer) waitForItems(ctx context.Context) error {
	if c.recheckDelay == 0 {
		return c.waitInLine(ctx)
	}
	// Only the first idle consumer watches the queue. This consumer is skipping entries, so it must not block
	// the idle consumers behind it.
	if err := c.idle.leave(ctx); err != nil {
		return err
	}
	await.Sleep(ctx, c.recheckDelay)
	return context.Cause(ctx)
}

// waitInLine waits in the queue of idle consumers, and prepares for the next claim.
func (c *Consumer) waitInLine(ctx context.Context) error {
	err := c.idle.wait(ctx, &c.listing, c.nextDue)

	c.picker.leaveBuckets()
	c.q.tickets.forgetShortJobs()

	// The cached ACL has probably expired. Read it along with the list, but only if a claim is likely to follow.
	if c.idle.entriesChanged || c.idle.invitation != nil {
		c.aclPrefetched = false
	}
	return err
}

// checkLayout is called when the queue appears to be empty. It fails with ErrLayout if the items are stored
// in a different layout, and with ErrNone if the queue does not exist.
func (c *Consumer) checkLayout(ctx context.Context) error {
	if c.layoutChecked {
		return nil
	}
	err := c.q.checkLayout(ctx, len(c.listing.entries))
	c.layoutChecked = err == nil
	return noNodeAsErrNone(err)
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

	i.q.dropClaims(ctx, i) // the caller does not get the Item, even after a failure
	return false, err
}

// Next claims the next item, blocking until one is available. If drain is set, it fails with ErrEmpty once
// the queue has no waiting, claimed or delayed items.
//
// Next does not limit the attempts at an item, as [Queue.Work] does. To give up on an item that keeps failing, check
// Item.Try and call [Item.Bury].
//
// If ctx is done while a claim is in flight, the error can match [ops.ErrOutcomeUnknown] instead of the context's
// error. The item stays in the queue.
//
// While it waits, the consumer has a znode in the queue of idle consumers, which remains after an error until Close
// is called. If the program has called localcluster.Child, waiting also starts the watchdog process of [runner.Guard].
//
// [runner.Guard]: https://pkg.go.dev/github.com/zooctl/zooctl/recipes/runner#Guard
func (c *Consumer) Next(ctx context.Context, drain bool) (*Item, error) {
	return firstItem(c.nextItems(ctx, drain, func() int { return 1 }))
}

// nextItems is like Next, but claims up to capacity() items. Like tryClaim, it may return both items and an
// error.
func (c *Consumer) nextItems(ctx context.Context, drain bool, capacity func() int) ([]*Item, error) {
	for {
		items, err := c.fillSlots(ctx, drain, capacity())
		switch {
		case err == nil, !errors.Is(err, ErrEmpty), drain && len(c.listing.entries) == 0:
			// Leave the wait queue of idle consumers, so that the next one starts watching for items.
			if cause := c.idle.leave(ctx); cause != nil && err == nil {
				_ = forEachConcurrently(items, func(_ int, i **Item) error {
					(*i).undoClaim(ctx)
					return nil
				})
				return nil, cause
			}
			return items, err
		case errors.Is(err, ErrNone):
			switch created := c.q.awaitCreation(ctx); {
			case errors.Is(created, ErrEmpty):
				return nil, err // the caller's wait has timed out
			case created != nil:
				return nil, created
			}
			continue
		}

		if err := c.waitForItems(ctx); err != nil {
			return nil, err
		}
	}
}

// fillSlots is like tryClaim, but takes part in a burst: it follows an invitation, or else invites other consumers.
func (c *Consumer) fillSlots(ctx context.Context, drain bool, slots int) (items []*Item, err error) {
	c.idle.freeSlots = slots
	if c.idle.invitation != nil {
		items, err = c.claimInvited(ctx, slots)
	}
	if len(items) == 0 && err == nil {
		items, err = c.tryClaim(ctx, drain, slots) // without drain, a watch reports later pushes
	}

	// A consumer with a free slot is about to claim more, and would race with those that it has invited.
	if len(items) == slots && err == nil {
		c.inviteOthers(ctx, items[0])
	}
	return items, err
}

// Close removes the consumer from the queue of idle consumers. Closing the session has the same effect.
// Close waits for a server for at most the session timeout, and keeps the Conn open even if it fails.
func (c *Consumer) Close() {
	if c.idle.node == "" {
		return
	}
	_ = cleanup.Run(c.q.conn, c.idle.processExit, c.q.path, func(ctx context.Context) error {
		if err := c.idle.leave(ctx); c.idle.processExit != nil {
			return err
		}
		return nil // the caller may have other uses for the session, so a failure must not close it
	})
}
