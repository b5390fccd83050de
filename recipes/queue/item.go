package queue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/owned"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Item is a queue item that a consumer has claimed. No other consumer that respects claims can take it until one
// of its methods releases the claim or the session ends.
//
// An Item ends with the first of Done, Release, Retry, Postpone and Bury that takes effect. All five then fail with
// [ErrNotClaimed], so "defer item.Release(ctx)" is safe. After any other error they may be called again.
//
// Release, Retry and Postpone give the item back even if their context is done or its fence is lost. They wait for
// a server for at most the session timeout. Done and Bury obey the context.
type Item struct {
	Name string // name of the item's znode
	Data []byte
	Try  int // number of attempts, including the current one
	Runs int // number of claims, including the current one and those that were postponed or released

	q               *Queue
	claim           *claimState
	encodedItem     []byte // the znode's data, before decoding
	czxid           int64  // czxid of the item's znode
	watch           entryWatch
	uncountedClaims int // number of claims that do not count as attempts
	turnCount       int // see the function turnCount

	claimedAt time.Time     // when the claim was confirmed
	roundTrip time.Duration // how long the claim took; 0 for an item of a batch
}

// Path returns the path of the item's znode, which is the same for every attempt.
func (i *Item) Path() string { return i.q.entryPath(i.Name) }

// errTaken means that another consumer has claimed or finished the entry.
var errTaken = errors.New("another consumer has claimed the item")

// claimEntry claims an entry (an item's znode) by creating an ephemeral znode of the same name under taken/.
// It fails with errTaken or errReserved if another consumer was faster.
//
// The transaction also creates and deletes a child of the entry, for two reasons. It fails if the item is
// already done, so a claim is never left without an entry. It also advances the entry's cversion, which
// counts the claims without a separate write.
func (q *Queue) claimEntry(ctx context.Context, name string) (*Item, error) {
	reserved, err := q.reserveUnclaimed(ctx, name)
	if err != nil {
		return nil, err
	}
	defer reserved.Free()

	var (
		data []byte
		stat ops.Stat
		seen entryWatch
	)
	began := time.Now()
	mark := ops.Join(q.entryPath(name), "try")
	claim := []wire.MultiOp{txn.CreateEphemeral(q.claimPath(name), []byte(q.clientName)), txn.Create(mark, nil), txn.Delete(mark)}
	err = q.writeFunc(ctx, claim, func() (bool, error) { return q.holdsClaim(ctx, name) }, func() (err error) {
		seen.reconnected = q.conn.Changed()
		data, stat, seen.change, err = q.conn.MultiThenGetW(ctx, claim, q.entryPath(name))
		seen.setAt = time.Now()
		return err
	})
	switch {
	case errors.Is(err, ops.ErrNodeExists), errors.Is(err, ops.ErrNoNode):
		return nil, errTaken
	case isOutcomeUnknown(err):
		q.undoClaims(ctx, name)
		return nil, &ops.Error{Op: "queue", Path: q.path, Err: ErrClaimUnconfirmed}
	case err != nil:
		return nil, err
	}

	if stat.Czxid == 0 { // the connection was lost before the read
		seen = entryWatch{}
		err = q.retryRead(ctx, func() (err error) {
			data, stat, err = q.conn.Get(ctx, q.entryPath(name))
			return err
		})
		if err != nil {
			q.undoClaims(ctx, name)
			return nil, err
		}
	}

	item := q.newClaimedItem(name, data, stat)
	item.watch = seen
	item.roundTrip = time.Since(began)
	reserved.Owner = item.claim
	return item, nil
}

// newClaimedItem builds the Item for an entry that this session has just claimed.
func (q *Queue) newClaimedItem(name string, data []byte, stat ops.Stat) *Item {
	// Clamp the counts: if a user has edited the entry, its higher version looks like an uncounted claim.
	return &Item{
		Name:            name,
		Data:            data,
		Try:             max(attemptCount(stat), 1),
		Runs:            max(claimCount(stat), 1),
		q:               q,
		claim:           &claimState{},
		encodedItem:     data,
		czxid:           stat.Czxid,
		uncountedClaims: int(stat.Version),
		turnCount:       turnCount(stat),
		claimedAt:       time.Now(),
	}
}

// attemptCount returns the number of attempts at an entry. A claim that was released or postponed is not an
// attempt. Each such claim increments the entry's data version, so the version is subtracted.
func attemptCount(stat ops.Stat) int { return claimCount(stat) - int(stat.Version) }

// claimCount returns the number of times an entry was claimed, which is the number of children ever created
// under it.
func claimCount(stat ops.Stat) int { return int(stat.Cversion+stat.NumChildren) / 2 }

// holdsClaim reports whether this session has the claim on an entry.
func (q *Queue) holdsClaim(ctx context.Context, name string) (bool, error) {
	stat, ok, err := q.conn.Exists(ctx, q.claimPath(name))
	return ok && stat.EphemeralOwner == q.conn.SessionID(), err
}

// holdsClaimAfterSync is like holdsClaim, but sees the effect of a write that got no reply. It retries while no
// server is reachable.
func (q *Queue) holdsClaimAfterSync(ctx context.Context, name string) (isHeld bool, err error) {
	err = q.retryRead(ctx, func() (err error) {
		if err = q.conn.Sync(ctx, q.path); err == nil {
			isHeld, err = q.holdsClaim(ctx, name)
		}
		return err
	})
	return isHeld, err
}

// cleanUp calls undo with a context that outlasts ctx, and closes the session if undo fails.
func (q *Queue) cleanUp(ctx context.Context, undo func(context.Context) error) {
	// Drop the other values of ctx, so that the cleanup is neither fenced nor reported as a write of the caller.
	_ = cleanup.Finish(cleanup.WithExit(context.Background(), cleanup.ExitOf(ctx)), q.conn, q.path, undo)
}

// undoClaims releases the named entries, which have no Item yet, if this session has claimed them. The claims do not
// count as attempts. They were created in one transaction, so undoClaims checks only the first. The caller must have
// reserved them.
func (q *Queue) undoClaims(ctx context.Context, names ...string) {
	q.cleanUp(ctx, func(ctx context.Context) error {
		isHeld, err := q.holdsClaimAfterSync(ctx, names[0])
		if err != nil || !isHeld {
			return err
		}
		return forEachConcurrently(names, func(_ int, name *string) error { return q.releaseUntried(ctx, *name) })
	})
}

// releaseUntried returns a claimed entry to the queue as [Item.Release] does. If that fails, it deletes just the
// claim, which then counts as an attempt.
func (q *Queue) releaseUntried(ctx context.Context, name string) error {
	found, err := q.readAll(ctx, []string{q.entryPath(name)}, ops.Want{Data: true})
	if err == nil && found[0].Err == nil {
		i := q.newClaimedItem(name, found[0].Data, found[0].Stat)
		if q.commitRelease(ctx, i, []wire.MultiOp{txn.Delete(q.claimPath(name)), i.uncountClaimOp()}) == nil {
			return nil
		}
	}
	return owned.Delete(ctx, q.conn.Conn, q.claimPath(name))
}

// undoClaim is undoClaims for an Item on which work never started.
func (i *Item) undoClaim(ctx context.Context) {
	i.q.cleanUp(ctx, func(ctx context.Context) error {
		_ = i.releaseClaim(ctx, i.uncountClaimOp()) // dropClaim handles a failure
		return i.dropClaim(ctx)
	})
}

// cleanupContext returns a context for releasing a claim. It ignores the cancellation of ctx and expires
// after the session timeout.
func (q *Queue) cleanupContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), q.conn.SessionTimeout())
}

// Done deletes the item. It fails with ErrNotClaimed if the claim was lost, so that another consumer
// has the item or will get it. It fails with ErrBad if a client that ignores claims has taken the
// item.
func (i *Item) Done(ctx context.Context) error {
	if err := i.releaseClaim(ctx, txn.Delete(i.Path())); err != nil {
		return err
	}

	i.q.finished.add(i.Name)
	return nil
}

// Release returns the item to the queue without counting the attempt.
func (i *Item) Release(ctx context.Context) error { return i.giveBack(ctx, i.uncountClaimOp()) }

// Retry returns the item to the queue after a failed attempt. It becomes available to all consumers after the
// given delay.
func (i *Item) Retry(ctx context.Context, after time.Duration) error {
	if after <= 0 {
		return i.giveBack(ctx)
	}
	return i.giveBack(ctx, i.q.delayOps(i.Name, after)...)
}

// Postpone returns the item to the queue with a delay, without counting the attempt.
func (i *Item) Postpone(ctx context.Context, after time.Duration) error {
	return i.giveBack(ctx, append(i.q.delayOps(i.Name, after), i.uncountClaimOp())...)
}

// Bury turns the item into a dead letter with the given reason.
func (i *Item) Bury(ctx context.Context, reason string) error {
	return i.bury(ctx, reason, i.q.clientName)
}

// bury is like Bury, but takes the name of the consumer that made the last attempt, or "" if that is unknown.
func (i *Item) bury(ctx context.Context, reason, worker string) error {
	if i.claim.ended.Load() { // IsLine may fail for an item that is gone
		return i.errNotClaimed()
	}

	line, err := i.IsLine(ctx)
	if err != nil {
		return err
	}
	letter, err := encodeLetter(Letter{
		Entry:       i.Name,
		Reason:      reason,
		Tries:       i.Try,
		At:          time.Now().UTC(),
		Line:        line,
		Worker:      worker,
		encodedItem: i.encodedItem,
	})
	if err != nil {
		return err
	}

	i.q.batch.noteLetter() // before the write, whose reply may be lost
	return i.releaseClaim(ctx, txn.Delete(i.Path()), txn.CreateSequential(i.q.metaPath(recipelayout.QueueDead, letterPrefix), letter))
}

// uncountClaimOp returns an operation that excludes the current claim from the attempt count. It rewrites the
// same data, which increments the entry's version; see attemptCount.
func (i *Item) uncountClaimOp() wire.MultiOp {
	return ops.SetOp(i.Path(), i.encodedItem, ops.Any)
}

// giveBack is like releaseClaim, but works even if ctx is done or its fence is lost.
func (i *Item) giveBack(ctx context.Context, extra ...wire.MultiOp) error {
	ctx, cancel := i.q.cleanupContext(session.WithoutFence(ctx))
	defer cancel()
	return i.releaseClaim(ctx, extra...)
}

// releaseClaim deletes the claim and applies the extra operations, in one transaction.
func (i *Item) releaseClaim(ctx context.Context, extra ...wire.MultiOp) error {
	reserved, err := i.reserveHeld(ctx)
	if err != nil {
		return err
	}
	defer reserved.Free()

	claim := i.q.claimPath(i.Name)
	err = i.q.commitRelease(ctx, i, append([]wire.MultiOp{txn.Delete(claim)}, extra...))
	i.recordRelease(reserved, err)

	cause, ok := errors.AsType[*ops.Error](err)
	switch {
	case !ok || !errors.Is(err, ops.ErrNoNode):
		return err
	case cause.Path == claim:
		endClaim(reserved)
		return i.errNotClaimed()
	}

	// The entry is gone. Its claim would hide a later item of the same name.
	ctx, cancel := i.q.cleanupContext(ctx)
	defer cancel()
	if err := i.dropReserved(ctx, reserved); err != nil {
		return err
	}
	return &ops.Error{Op: "queue", Path: i.q.path, Err: newError(ErrBad, "%s was deleted while it was claimed", i.Name)}
}

// commitRelease applies a transaction that deletes the claim on i, and possibly other claims. After a lost
// reply, the transaction counts as applied if this session no longer holds the claim on i.
func (q *Queue) commitRelease(ctx context.Context, i *Item, all []wire.MultiOp) error {
	applied := func() (bool, error) {
		isHeld, err := q.holdsClaim(ctx, i.Name)
		return !isHeld, err
	}
	return q.writeFunc(ctx, all, applied, func() error {
		if err := i.checkIdentity(ctx); err != nil {
			return err
		}
		_, err := q.conn.Multi(ctx, all)
		return err
	})
}

// delayOps returns the operations that hide an entry from all consumers for d. They create a persistent
// claim, and a delay znode whose name records when the claim is to be deleted.
func (q *Queue) delayOps(name string, d time.Duration) []wire.MultiOp {
	until := time.Now().Add(d)
	return []wire.MultiOp{
		txn.Create(q.claimPath(name), fmt.Appendf(nil, "delayed until %s", until.UTC().Format(time.RFC3339))),
		txn.Create(q.metaPath(recipelayout.QueueDelayed, fmt.Sprintf("%013d-%s", until.UnixMilli(), name)), nil),
	}
}
