package queue

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// This file draws the tickets that are described at the type picker.

const (
	// Tickets are worthwhile if the average job takes both minTicketJob and minTicketRoundTrips.
	minTicketJob        = time.Second
	minTicketRoundTrips = 8

	// These limits of ticketBudget.balance determine how soon a consumer adapts to jobs of another length.
	maxTicketBalance = 32
	minTicketBalance = -1

	// shortJobsBalance is below 0, so that a first job that is somewhat shorter than the others keeps the order.
	shortJobsBalance = -0.3
)

// ticketBudget decides whether the consumers of one Queue draw tickets after a collision. Tickets take extra round
// trips, which would slow down a queue of short jobs.
type ticketBudget struct {
	mu sync.Mutex

	// balance is the time by which recent jobs have exceeded the shortest job that is worth a ticket, in multiples of
	// that job.
	balance float64
	denied  bool // the servers have denied a ticket or an invitation
}

// addJob records for how long an item was held, and how long it took to claim it.
func (b *ticketBudget) addJob(held, roundTrip time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()

	job := held - roundTrip // releasing the claim is not part of the job
	worthwhile := max(minTicketJob, minTicketRoundTrips*roundTrip)
	b.balance += float64(job-worthwhile) / float64(worthwhile)
	b.balance = min(max(b.balance, minTicketBalance), maxTicketBalance)
}

// forgetShortJobs is called after a wait, because the next items may be unlike the earlier ones.
func (b *ticketBudget) forgetShortJobs() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.balance = max(b.balance, 0)
}

// hasLongJobs reports whether the recent jobs were worth their tickets.
func (b *ticketBudget) hasLongJobs() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.balance > shortJobsBalance
}

// recordWrite notes the result of a transaction that draws tickets.
func (b *ticketBudget) recordWrite(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.denied = b.denied || errors.Is(err, ops.ErrNoAuth)
}

// isDenied reports whether the servers have denied such a transaction.
func (b *ticketBudget) isDenied() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.denied
}

// mayDrawTickets reports whether this consumer may write to the claims' parent.
func (c *Consumer) mayDrawTickets() bool {
	// A custom lock path can have a value, which a ticket would erase.
	return c.listing.claimsStat.DataLength == 0 && !c.q.tickets.isDenied()
}

// wantsTickets reports whether this consumer may draw tickets, and its jobs are worth them.
func (c *Consumer) wantsTickets() bool {
	return c.mayDrawTickets() && c.q.tickets.hasLongJobs()
}

// ticketOp returns the operation that draws one ticket.
func (q *Queue) ticketOp() wire.MultiOp { return ops.SetOp(q.claimsDir, nil, ops.Any) }

// claimByTicket draws count tickets and claims their entries. front is the ticket for the first entry in the
// cached list, and invited is nil after a collision.
func (c *Consumer) claimByTicket(ctx context.Context, count int, front int32, invited *invitation) ([]*Item, error) {
	// This write is tracked separately, because an unanswered ticket leaves no doubt about any item.
	drawing := session.TrackWrites(session.WithoutFence(ctx))
	began := time.Now()
	results, err := c.q.conn.Multi(drawing, slices.Repeat([]wire.MultiOp{c.q.ticketOp()}, count))
	c.q.tickets.recordWrite(err)

	// The consumer can do without a ticket. If the error persists, rereading the list reports it.
	hasTickets := err == nil && !invited.isLate(time.UnixMilli(results[0].Stat.Mtime), time.Since(began))
	if !hasTickets {
		c.picker.recordDraw(drawResult{})
		return nil, nil
	}

	drawn := results[0].Stat
	first := int(drawn.Version - front)
	items, err := c.claimEach(ctx, c.picker.pickByTicket(first, count))

	claimsSince := claimsMade(drawn.Cversion, drawn.NumChildren) - c.listing.claimsMade()
	c.picker.recordDraw(drawResult{
		tickets: count,
		items:   len(items),
		invited: invited != nil,
		lead:    first - int(claimsSince),
		running: int(drawn.NumChildren),
	})
	return items, err
}
