package queue

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/zk/reserve"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/owned"
)

// A claim's znode has the name of its entry, so the servers cannot tell apart two consumers that share a session.
// Every request that creates or deletes a claim is therefore sent while the claim's path is reserved on the Conn.
// Between those requests, the reservation's Owner is the claimState of the Item that has the claim.

// claimState is the state of an Item's claim. Copies of the Item share it.
type claimState struct {
	ended   atomic.Bool // the claim is gone, so a znode with its name belongs to a successor
	inDoubt bool        // a request to delete the claim got no reply; guarded by the reservation
}

// endClaim records that the claim with the reserved name is gone.
func endClaim(name *reserve.Name) {
	if claim, ok := name.Owner.(*claimState); ok {
		claim.ended.Store(true)
	}
	name.Owner = nil
}

// reserveClaim reserves the path of the claim on an entry.
func (q *Queue) reserveClaim(ctx context.Context, entry string) (*reserve.Name, error) {
	name, err := reserve.Await(ctx, q.conn.Conn, q.claimPath(entry))
	if err != nil {
		return nil, &ops.Error{Op: "queue", Path: q.path, Err: err}
	}
	return name, nil
}

// errReserved means that another consumer on the Conn is claiming or releasing the entry right now.
var errReserved = errors.New("another consumer on this connection is using the item")

// reserveUnclaimed is like reserveClaim, but fails with errReserved instead of waiting. It fails with errTaken if
// another Item on the Conn has the claim.
func (q *Queue) reserveUnclaimed(ctx context.Context, entry string) (*reserve.Name, error) {
	name := reserve.Try(q.conn.Conn, q.claimPath(entry))
	if name == nil {
		return nil, errReserved
	}
	if name.Owner == nil {
		return name, nil
	}

	// The other Item may never find out that its claim is gone, for example after a lost reply.
	isHeld := false
	err := q.retryRead(ctx, func() (err error) {
		isHeld, err = q.holdsClaim(ctx, entry)
		return err
	})
	if isHeld {
		err = errTaken
	}
	if err != nil {
		name.Free()
		return nil, err
	}

	endClaim(name)
	return name, nil
}

// reserveHeld reserves the path of the item's claim. It fails with ErrNotClaimed if the claim has ended.
func (i *Item) reserveHeld(ctx context.Context) (*reserve.Name, error) {
	if i.claim.ended.Load() { // do not wait for a successor's request
		return nil, i.errNotClaimed()
	}

	name, err := i.q.reserveClaim(ctx, i.Name)
	if err != nil {
		return nil, err
	}

	if i.claim.inDoubt && !i.claim.ended.Load() {
		err = i.resolveDoubt(ctx, name)
	}
	if i.claim.ended.Load() {
		err = i.errNotClaimed()
	}
	if err != nil {
		name.Free()
		return nil, err
	}
	return name, nil
}

// resolveDoubt finds out whether an unanswered request has deleted the claim.
func (i *Item) resolveDoubt(ctx context.Context, name *reserve.Name) error {
	isHeld, err := i.q.holdsClaimAfterSync(ctx, i.Name)
	if err != nil {
		return err
	}

	i.claim.inDoubt = false
	if !isHeld {
		endClaim(name)
	}
	return nil
}

// recordRelease notes the result of a transaction that deletes the claim.
func (i *Item) recordRelease(name *reserve.Name, err error) {
	i.claim.inDoubt = isOutcomeUnknown(err)
	if err == nil {
		endClaim(name)
		i.q.tickets.addJob(time.Since(i.claimedAt), i.roundTrip)
	}
}

func (i *Item) errNotClaimed() error {
	return &ops.Error{Op: "queue", Path: i.q.path, Err: newError(ErrNotClaimed, "the claim on %s is gone: another consumer may have the item", i.Name)}
}

// dropClaim deletes just the claim, unless it has ended. The claim counts as an attempt.
func (i *Item) dropClaim(ctx context.Context) error {
	if i.claim.ended.Load() {
		return nil
	}

	name, err := i.q.reserveClaim(ctx, i.Name)
	if err != nil {
		return err
	}
	defer name.Free()

	if i.claim.ended.Load() {
		return nil
	}
	return i.dropReserved(ctx, name)
}

// dropReserved is dropClaim for a caller that has reserved the claim's path.
func (i *Item) dropReserved(ctx context.Context, name *reserve.Name) error {
	err := owned.Delete(ctx, i.q.conn.Conn, i.q.claimPath(i.Name))
	if err != nil {
		i.claim.inDoubt = true
		return err
	}

	endClaim(name)
	return nil
}

// dropClaims deletes the remaining claims of items that nobody will end. If that fails, it closes the session,
// because the claims would otherwise hide the items for as long as the session lives.
func (q *Queue) dropClaims(ctx context.Context, items ...*Item) {
	err := forEachConcurrently(items, func(_ int, i **Item) error { return (*i).dropClaim(ctx) })
	if err != nil {
		_ = q.conn.Close() // the session expires even if this fails
	}
}
