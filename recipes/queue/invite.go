package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// A consumer that leaves the wait queue wakes only its successor, so a burst of items would start one at a time. A
// consumer that leaves several items behind therefore invites enough idle consumers to take them. It writes to their
// znodes, which they already watch for each other.
//
// The invited consumers divide the entries with tickets; see picker. Each skips one entry for each earlier ticket that
// has not led to a claim yet. A consumer that is frozen or dead draws no ticket, so no entry waits for it, as it would
// if the invitation named an entry.
//
// Nobody is invited while a consumer that draws no tickets waits. It would race for the entries of the others, and
// then take entries out of order.
//
// Invitations and tickets reserve nothing. If one is lost or ignored, the next departure or poll finds the item.

const (
	// invitableFormat starts the znode name of an idle consumer that draws tickets, and includes its number of free
	// slots. A consumer that may not draw tickets has another name.
	invitableFormat = "ticket%02d"

	minInvitations = 2   // a departure wakes one consumer anyway
	maxInvitations = 256 // keeps the transaction small; the first uninvited consumer invites the next ones

	// A ticket is late if it is drawn more than ticketGrace plus ticketRoundTrips after the invitation. Any earlier
	// ticket that is still unused by then has been abandoned.
	ticketGrace      = time.Second
	ticketRoundTrips = 4
)

// invitation is read from an invited consumer's znode. The znode's value is just the offset, because a longer value
// could exceed a byte quota.
type invitation struct {
	offset int32     // the first ticket, minus the number of claims that had been made before
	sentAt time.Time // by the servers' clock
}

// isLate reports whether a ticket is too late for the invitation, which may be nil. drawnAt is by the servers' clock.
func (i *invitation) isLate(drawnAt time.Time, roundTrip time.Duration) bool {
	if i == nil {
		return false
	}

	deadline := i.sentAt.Add(ticketGrace + ticketRoundTrips*roundTrip)
	return !drawnAt.Before(deadline)
}

// claimsMade returns the number of claims that were ever created, given two fields of their parent's Stat.
func claimsMade(cversion, numChildren int32) int32 { return (cversion + numChildren) / 2 }

// claimsMade returns the number of claims that had been created when the listing was read.
func (l *listing) claimsMade() int32 {
	return claimsMade(l.claimsStat.Cversion, l.claimsStat.NumChildren)
}

// invitableSlots returns the number of free slots in an idle consumer's name, or 0 if it draws no tickets.
func invitableSlots(name string) (slots int) {
	_, _ = fmt.Sscanf(name, invitableFormat, &slots) // slots stays 0 for any other name
	return slots
}

// allInvitable reports whether all the named idle consumers draw tickets.
func allInvitable(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return invitableSlots(name) <= 0 })
}

// inviteOthers invites idle consumers to take the entries that remain in the cached list, after this
// consumer has claimed an item. It ignores failures, because the successor tries again.
func (c *Consumer) inviteOthers(ctx context.Context, claimed *Item) {
	w := &c.idle
	if w.node == "" || w.invitation != nil || w.sawUninvitable || !c.mayDrawTickets() {
		return
	}

	remaining := c.picker.remaining()
	if remaining < minInvitations {
		return
	}

	var wg sync.WaitGroup
	wg.Go(func() { w.skipOldInvitation(ctx, claimed) })
	invited, offset, err := w.planInvitations(ctx, remaining)
	wg.Wait()
	if err != nil || len(invited) < minInvitations {
		return
	}

	// The first write notifies the successor. It fails if this consumer has been invited in the meantime, because a
	// second offset would give the same entries to different tickets.
	writes := []wire.MultiOp{ops.SetOp(w.node, nil, w.nodeVersion)}

	// Draw a ticket too. If the ACL denies that, the invited consumers would all race for the first entry.
	writes = append(writes, w.q.ticketOp())

	value := []byte(strconv.Itoa(int(offset)))
	for _, name := range invited {
		writes = append(writes, ops.SetOp(ops.Join(ops.Parent(w.node), name), value, ops.Any))
	}
	_, err = w.q.conn.Multi(session.WithoutFence(ctx), writes)
	w.q.tickets.recordWrite(err)
}

// skipOldInvitation marks an invitation as read if it is older than the claimed item. A consumer misses an invitation
// that arrives while it is not watching its predecessors, and that must not keep it from starting the next burst.
func (w *idleWaiter) skipOldInvitation(ctx context.Context, claimed *Item) {
	if stat, err := w.q.conn.Stat(ctx, w.node); err == nil && stat.Mzxid < claimed.czxid {
		w.nodeVersion = stat.Version
	}
}

// planInvitations returns the consumers to invite for a number of entries, and the offset to send to them.
func (w *idleWaiter) planInvitations(ctx context.Context, entries int) (invited []string, offset int32, err error) {
	var wg sync.WaitGroup
	var claims ops.Stat
	var claimsErr error
	wg.Go(func() { claims, claimsErr = w.q.conn.Stat(ctx, w.q.claimsDir) })
	names, _, err := w.q.conn.Children(ctx, ops.Parent(w.node))
	wg.Wait()

	names = recipelayout.WithoutPlaceholders(names)
	if err := cmp.Or(err, claimsErr); err != nil || !allInvitable(names) {
		return nil, 0, err
	}

	// The consumers ahead of this one are silent, or have woken up already.
	slices.SortFunc(names, ops.BySequence)
	for _, name := range names[slices.Index(names, ops.Base(w.node))+1:] {
		if entries <= 0 || len(invited) == maxInvitations {
			break
		}
		invited = append(invited, name)
		entries -= invitableSlots(name)
	}

	firstTicket := claims.Version + 2 // the sender draws one
	return invited, firstTicket - claimsMade(claims.Cversion, claims.NumChildren), nil
}

// readInvitation is called when a predecessor's znode has changed. It reports whether this consumer has a new
// invitation.
func (w *idleWaiter) readInvitation(ctx context.Context) (bool, error) {
	data, stat, err := w.q.conn.Get(ctx, w.node)
	if errors.Is(err, ops.ErrNoNode) { // another client has deleted the znode, so rejoin
		w.placeKnownAt = time.Time{}
		return false, nil
	}
	if err != nil || stat.Version == w.nodeVersion {
		return false, err
	}
	w.nodeVersion = stat.Version

	offset, err := strconv.ParseInt(string(data), 10, 32)
	if err == nil { // any other value was written by a user
		w.invitation = &invitation{offset: int32(offset), sentAt: time.UnixMilli(stat.Mtime)}
	}
	return w.invitation != nil, nil
}

// claimInvited draws up to limit tickets and claims their entries. If that yields no item, the caller continues as if
// there had been no invitation.
func (c *Consumer) claimInvited(ctx context.Context, limit int) ([]*Item, error) {
	// Read the list before drawing, so that it cannot contain the claim for a later ticket.
	if err := c.refreshAndFilter(ctx); err != nil {
		return nil, err
	}

	count := c.picker.ticketsFor(limit)
	if count == 0 || !c.mayDrawTickets() {
		return nil, nil
	}

	front := c.idle.invitation.offset + c.listing.claimsMade()
	return c.claimByTicket(ctx, count, front, c.idle.invitation)
}
