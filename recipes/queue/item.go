package queue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// Item is an item that this session has claimed. No consumer that respects claims gets it until one
// of the methods gives the claim up or the session ends.
type Item struct {
	Name string // of its znode
	Data []byte
	Try  int // how often it was tried, with this try
	Runs int // how often it was claimed, with this time: also when it was postponed or released

	q               *Queue
	raw             []byte // the data of its znode
	created         int64  // the transaction that created its znode
	sighting        sighting
	uncountedClaims int // how many claims do not count as tries
}

// Path returns the path of the item's znode, which is the same for every try.
func (i *Item) Path() string { return i.q.entryPath(i.Name) }

// errTaken is an entry that another consumer has claimed or finished.
var errTaken = errors.New("another consumer has the item")

// claimEntry claims an entry, or fails with errTaken.
//
// The transaction also creates and deletes a child of the entry. This fails if the item is done
// already, so that no claim remains without an entry. And the servers count the children that an
// entry has had, which counts the claims without another write.
func (q *Queue) claimEntry(ctx context.Context, name string) (*Item, error) {
	var (
		data []byte
		stat ops.Stat
		seen sighting
	)
	mark := ops.Join(q.entryPath(name), "try")
	claim := []wire.MultiOp{txn.Ephemeral(q.claimPath(name), []byte(q.who)), txn.Create(mark, nil), txn.Delete(mark)}
	err := q.writeBy(ctx, claim, func() (bool, error) { return q.holdsClaim(ctx, name) }, func() (err error) {
		seen.reconnected = q.c.Changed()
		data, stat, seen.change, err = q.c.MultiThenGetW(ctx, claim, q.entryPath(name))
		seen.at = time.Now()
		return err
	})
	switch {
	case errors.Is(err, ops.ErrNodeExists), errors.Is(err, ops.ErrNoNode):
		return nil, errTaken
	case isOutcomeUnknown(err):
		q.undoClaims(name)
		return nil, &ops.Error{Op: "queue", Path: q.path, Err: ErrClaimUnconfirmed}
	case err != nil:
		return nil, err
	}
	if stat.Czxid == 0 { // the connection was lost before the read
		seen = sighting{}
		err = q.retryRead(ctx, func() (err error) {
			data, stat, err = q.c.Get(ctx, q.entryPath(name))
			return err
		})
		if err != nil {
			q.undoClaims(name)
			return nil, err
		}
	}
	item := q.claimed(name, data, stat)
	item.sighting = seen
	return item, nil
}

// claimed returns the item of an entry that this session has claimed.
func (q *Queue) claimed(name string, data []byte, stat ops.Stat) *Item {
	// A user may have changed the data of the entry, which looks like an excused claim.
	return &Item{
		Name: name, Data: data, Try: max(tries(stat), 1), Runs: max(claimCount(stat), 1),
		q: q, raw: data, created: stat.Czxid, uncountedClaims: int(stat.Version),
	}
}

// tries is how often an entry was tried: how often it was claimed, without the excused claims.
func tries(stat ops.Stat) int { return claimCount(stat) - int(stat.Version) }

// claimCount is how often an entry was claimed: how many children it has had.
func claimCount(stat ops.Stat) int { return int(stat.Cversion+stat.NumChildren) / 2 }

// holdsClaim reports whether this session has the claim on an entry.
func (q *Queue) holdsClaim(ctx context.Context, name string) (bool, error) {
	stat, ok, err := q.c.Exists(ctx, q.claimPath(name))
	return ok && stat.EphemeralOwner == q.c.SessionID(), err
}

// undoClaims is dropUnknownClaims for items that nobody has tried, so the claims do not count.
func (q *Queue) undoClaims(names ...string) { q.endClaims(names, q.releaseUntried) }

// dropUnknownClaims deletes the claims of a transaction of unknown outcome, if it was applied. If it cannot do
// that within the session timeout, it closes the session, which deletes them.
func (q *Queue) dropUnknownClaims(names ...string) { q.endClaims(names, q.deleteClaims) }

// endClaims calls end if this session has the claims, which are those of one transaction.
func (q *Queue) endClaims(names []string, end func(context.Context, []string) error) {
	ctx, cancel := q.outlast(context.Background())
	defer cancel()
	mine := false
	err := q.retryRead(ctx, func() (err error) {
		if err = q.c.Sync(ctx, q.path); err == nil {
			mine, err = q.holdsClaim(ctx, names[0])
		}
		return err
	})
	if err == nil && mine {
		err = end(ctx, names)
	}
	if err != nil {
		_ = q.c.Close() // otherwise no consumer would get the items
	}
}

// releaseUntried puts claimed entries back as [Item.Release] does. If that is refused, it only deletes the claim.
func (q *Queue) releaseUntried(ctx context.Context, names []string) error {
	return forEachConcurrently(names, func(_ int, name *string) error {
		found, err := q.readAll(ctx, []string{q.entryPath(*name)}, ops.Want{Data: true})
		if err == nil && found[0].Err == nil && q.claimed(*name, found[0].Data, found[0].Stat).Release(ctx) == nil {
			return nil
		}
		if mine, err := q.holdsClaim(ctx, *name); !mine { // another consumer may have claimed it since
			return err
		}
		return q.deleteClaims(ctx, []string{*name})
	})
}

func (q *Queue) deleteClaims(ctx context.Context, names []string) error {
	claims := make([]string, len(names))
	for i, name := range names {
		claims[i] = q.claimPath(name)
	}
	return q.c.DeleteSurely(ctx, claims...)
}

// outlast returns the context for the end of a claim, which must be written even if ctx has ended.
func (q *Queue) outlast(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), q.c.SessionTimeout())
}

// Done deletes the item. It fails with ErrNotClaimed if the claim was lost, so that another consumer
// has the item or will get it. It fails with ErrBad if a client that ignores claims has taken the
// item.
func (i *Item) Done(ctx context.Context) error { return i.releaseClaim(ctx, txn.Delete(i.Path())) }

// Release puts the item back as if it had not been tried.
func (i *Item) Release(ctx context.Context) error { return i.releaseClaim(ctx, i.keepTries()) }

// Retry puts the item back after a failure. Any consumer gets it after a pause.
func (i *Item) Retry(ctx context.Context, after time.Duration) error {
	if after <= 0 {
		return i.releaseClaim(ctx)
	}
	return i.releaseClaim(ctx, i.q.delay(i.Name, after)...)
}

// Postpone puts the item back for a pause. This does not count as a try.
func (i *Item) Postpone(ctx context.Context, after time.Duration) error {
	return i.releaseClaim(ctx, append(i.q.delay(i.Name, after), i.keepTries())...)
}

// Bury gives the item up: it becomes a dead letter, with the reason.
func (i *Item) Bury(ctx context.Context, reason string) error {
	line, err := i.IsLine(ctx)
	if err != nil {
		return err
	}
	letter, err := encode(Letter{Entry: i.Name, Reason: reason, Tries: i.Try, At: time.Now().UTC(), Line: line, raw: i.raw})
	if err != nil {
		return err
	}
	return i.releaseClaim(ctx, txn.Delete(i.Path()), txn.Sequential(i.q.sidePath(recipelayout.QueueDead, "letter-"), letter))
}

// keepTries takes the current claim out of the number of tries: see tries. It writes the same data again, which
// increases the version of the entry.
func (i *Item) keepTries() wire.MultiOp {
	return ops.SetOp(i.Path(), i.raw, ops.Any)
}

// releaseClaim deletes the claim in one transaction with more.
func (i *Item) releaseClaim(ctx context.Context, more ...wire.MultiOp) error {
	claim := i.q.claimPath(i.Name)
	err := i.q.writeItems(ctx, i, append([]wire.MultiOp{txn.Delete(claim)}, more...))
	return i.missingNodeError(claim, err)
}

// writeItems applies a transaction that deletes the claim of the item i, and perhaps those of others.
func (q *Queue) writeItems(ctx context.Context, i *Item, all []wire.MultiOp) error {
	applied := func() (bool, error) {
		mine, err := q.holdsClaim(ctx, i.Name)
		return !mine, err
	}
	return q.writeBy(ctx, all, applied, func() error {
		if err := i.checkIdentity(ctx); err != nil {
			return err
		}
		_, err := q.c.Multi(ctx, all)
		return err
	})
}

// missingNodeError returns the meaning of a missing znode in a transaction about the item.
func (i *Item) missingNodeError(claim string, err error) error {
	bad, ok := errors.AsType[*ops.Error](err)
	switch {
	case !ok || !errors.Is(err, ops.ErrNoNode):
		return err
	case bad.Path == claim:
		return &ops.Error{Op: "queue", Path: i.q.path, Err: refuse(ErrNotClaimed, "the claim on %s is gone: another consumer may have the item", i.Name)}
	}
	i.q.dropUnknownClaims(i.Name)
	return &ops.Error{Op: "queue", Path: i.q.path, Err: refuse(ErrBad, "%s was deleted while it was claimed", i.Name)}
}

// delay hides an entry from all consumers: it creates a persistent claim, and a znode with the
// time at which the claim is to be deleted.
func (q *Queue) delay(name string, d time.Duration) []wire.MultiOp {
	until := time.Now().Add(d)
	return []wire.MultiOp{
		txn.Create(q.claimPath(name), fmt.Appendf(nil, "delayed until %s", until.UTC().Format(time.RFC3339))),
		txn.Create(q.sidePath(recipelayout.QueueDelayed, fmt.Sprintf("%013d-%s", until.UnixMilli(), name)), nil),
	}
}
