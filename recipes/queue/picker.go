package queue

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	listMaxAge = time.Second // age at which the cached list is reread

	// maxAgePerItem is added to listMaxAge for each entry, because a long list is expensive to reread.
	maxAgePerItem = time.Millisecond

	maxCollisions = 4 // consecutive collisions after which the list is reread

	// maxLostTickets is the number of consecutive tickets without an item after which buckets are used instead.
	maxLostTickets = 3

	shortList = 8 // a list with more unclaimed entries is a backlog, which needs every consumer

	maxBuckets          = 256
	bucketDecayInterval = time.Second // collision-free time after which the number of buckets is halved
)

// picker decides what a consumer does next: claim entries from a cached list, draw tickets, or reread the list. The
// consumer carries out the action and records the result. A picker sends no requests.
//
// The first choice is the front of the list. If another consumer has claimed that entry (a collision), all consumers
// probably want the same entries, and must spread out. There are two ways to do that:
//
// Tickets keep the order, at the price of a round trip per claim. For each further claim from the list, the consumer
// draws a ticket by incrementing the version of the claims' parent znode. It skips one entry for each ticket that was
// drawn since the list was read, so neighboring entries go to different consumers. A ticket reserves nothing. If its
// holder is frozen or dead, the next consumer that reads the list finds the entry at the front.
//
// Buckets cost nothing, but give up the order. The entries are partitioned by the hash of their names, and the consumer
// takes entries from one random bucket only. There are 4 buckets after the first collision, 16 after the next, and so
// on. Their number is halved after each second without a collision.
//
// A consumer uses tickets unless its jobs are too short to be worth them, or it may not draw any; see ticketBudget. It
// also takes its next item from a bucket if several tickets have yielded nothing. A faster consumer that never collides
// draws no tickets, and would win every race for the entries near the front.
type picker struct {
	entries   []entry   // the unclaimed entries in delivery order; a picked entry has no name
	cursor    int       // entries before this index are picked or left to other consumers
	readAt    time.Time // when the list was read; zero if it must be read again
	hasPicked bool      // an entry has been picked since the list was read

	collisions   int  // number of consecutive collisions
	needsTickets bool // a claim from this list has collided, so its entries are picked by ticket
	lostTickets  int  // number of consecutive draws that have yielded no item

	bucketCount uint32    // number of buckets that the entries are partitioned into
	bucket      uint32    // selects this consumer's bucket, modulo bucketCount
	collidedAt  time.Time // time of the last collision, or of the last halving of bucketCount
}

func newPicker() picker { return picker{bucketCount: 1} }

// action is a consumer's next step.
type action struct {
	kind    actionKind
	names   []string // the entries to claim, for claimNames
	tickets int      // the number of tickets to draw, for drawTickets
}

type actionKind int

const (
	rereadList actionKind = iota
	claimNames
	drawTickets
)

// begin starts a search for items. wantsTickets is the result of [Consumer.wantsTickets], here and below.
func (p *picker) begin(wantsTickets bool) {
	if p.keepsOrder(wantsTickets) { // the jobs may have become longer
		p.leaveBuckets()
	}
}

// next returns the next action in a search for up to limit items. hasReread reports whether this search has read the
// list.
func (p *picker) next(limit int, wantsTickets, hasReread bool) action {
	// With slow servers, even a list that was just read is too old after a collision. Rereading it would only
	// repeat the collision.
	hasRecentList := hasReread || p.isUsable()
	if p.needsTickets && hasRecentList && p.keepsOrder(wantsTickets) {
		return action{kind: drawTickets, tickets: p.ticketsFor(limit)}
	}

	if names := p.pick(limit); len(names) > 0 {
		return action{kind: claimNames, names: names}
	}
	return action{kind: rereadList}
}

// keepsOrder reports whether collisions are resolved with tickets rather than buckets.
func (p *picker) keepsOrder(wantsTickets bool) bool { return wantsTickets && !p.isOutrun() }

// ticketsFor returns the number of tickets to draw for up to limit items.
func (p *picker) ticketsFor(limit int) int { return min(limit, len(p.entries)) }

// reset starts a new, empty list. The buckets stay.
func (p *picker) reset() {
	p.entries = p.entries[:0]
	p.cursor = 0
	p.readAt = time.Now()
	p.hasPicked = false
	p.collisions = 0
	p.needsTickets = false
}

// add appends an entry to the list.
func (p *picker) add(e entry) { p.entries = append(p.entries, e) }

// filter passes a list from which nothing has been picked to skip, and deletes the entries that skip names.
func (p *picker) filter(skip func([]entry) map[string]bool) {
	if names := skip(p.entries); len(names) > 0 {
		p.entries = slices.DeleteFunc(p.entries, func(e entry) bool { return names[e.name] })
	}
}

// hasBacklog reports whether the list was long when it was read.
func (p *picker) hasBacklog() bool { return len(p.entries) > shortList }

// invalidate makes the consumer reread the list before its next claim. Only the picker's own methods call it.
func (p *picker) invalidate() { p.readAt = time.Time{} }

// isUsable reports whether the list is recent enough to claim from.
func (p *picker) isUsable() bool {
	maxAge := listMaxAge + time.Duration(len(p.entries))*maxAgePerItem
	return p.collisions < maxCollisions && time.Since(p.readAt) <= maxAge
}

// remaining returns the number of entries that have not been picked.
func (p *picker) remaining() (n int) {
	for _, e := range p.entries {
		if e.name != "" {
			n++
		}
	}
	return n
}

// pick returns the names of up to limit entries. It returns none if the list is exhausted or stale.
func (p *picker) pick(limit int) (names []string) {
	for len(names) < limit {
		name, ok := p.pickOne()
		if !ok {
			break
		}
		names = append(names, name)
	}
	return names
}

// pickOne picks one entry.
func (p *picker) pickOne() (name string, ok bool) {
	if !p.isUsable() {
		return "", false
	}

	if p.bucketCount > 1 && time.Since(p.collidedAt) > bucketDecayInterval {
		p.bucketCount /= 2
		p.collidedAt = time.Now()
		p.cursor = 0
	}
	if name, ok := p.nextInBucket(); ok || p.hasPicked || len(p.entries) == 0 {
		return name, ok
	}

	// There are entries, but none in this consumer's bucket, so switch buckets.
	nearFront := rand.IntN(min(len(p.entries), int(2*p.bucketCount)))
	p.bucket = p.entries[nearFront].hash
	p.cursor = 0
	return p.nextInBucket()
}

// nextInBucket picks the first entry in this consumer's bucket.
func (p *picker) nextInBucket() (name string, ok bool) {
	for ; p.cursor < len(p.entries); p.cursor++ {
		e := p.entries[p.cursor]
		if e.name != "" && e.hash%p.bucketCount == p.bucket%p.bucketCount {
			return p.take(p.cursor), true
		}
	}
	return "", false
}

// pickByTicket returns the names of the entries for count consecutive tickets. first is the index for the first ticket.
// It may be outside the list.
func (p *picker) pickByTicket(first, count int) (names []string) {
	for i := max(first, 0); i < min(first+count, len(p.entries)); i++ {
		if p.entries[i].name != "" {
			names = append(names, p.take(i))
		}
	}
	return names
}

// take marks the entry at index i as picked, and returns its name.
func (p *picker) take(i int) string {
	name := p.entries[i].name
	p.entries[i].name = ""
	p.cursor = i
	p.hasPicked = true
	return name
}

// claimResult describes the claims that a consumer has sent together.
type claimResult struct {
	gotItem  bool // a claim has yielded an item
	collided bool // another consumer had claimed an entry
	replaced bool // an entry was split into new entries, or became a dead letter
}

// recordClaims notes the result of claims.
func (p *picker) recordClaims(r claimResult, wantsTickets bool) {
	if r.collided {
		p.spreadOut(wantsTickets)
	}
	if r.gotItem {
		p.collisions = 0
		p.lostTickets = 0
	}
	if r.replaced {
		p.invalidate()
	}
}

// recordFailedBatch notes the failure of a transaction with several claims. Another consumer has probably claimed one
// of the entries. The rest are still in the queue, so the list is reread to take them in order.
func (p *picker) recordFailedBatch(wantsTickets bool) {
	p.spreadOut(wantsTickets)
	p.invalidate()
}

// drawResult describes a draw of tickets, and the claims that followed.
type drawResult struct {
	tickets int  // 0 if the draw has failed or came too late
	items   int  // number of items that the tickets have yielded
	invited bool // the consumer has followed an invitation

	lead    int // by how many entries the first ticket is ahead of the claims made since the list was read
	running int // number of claims that existed at the draw
}

// recordDraw notes the result of a draw.
//
// If a ticket yields no item, the next claim rereads the list and tries its first entry. That fills the gap which the
// unused ticket has left in the lists of the other consumers.
func (p *picker) recordDraw(r drawResult) {
	if r.tickets > 0 && r.items == 0 {
		p.lostTickets++
	}

	leftGap := r.tickets == 0 || r.items < r.tickets

	// Each unused ticket also moves this consumer ahead of the front. That adds up in a long list, which is kept longer.
	isFarAhead := r.lead > r.running/2

	// After an invitation, the other invited consumers are about to claim the front of this list.
	if leftGap || isFarAhead || r.invited {
		p.needsTickets = false
		p.invalidate()
	}
}

// recordRelease notes that the consumer has given back items, which it should deliver next.
func (p *picker) recordRelease() { p.invalidate() }

// recordPause notes that the consumer stops claiming for a while. By then, the list may lack entries that are still
// available, or have entries that the consumer should skip.
func (p *picker) recordPause() { p.invalidate() }

// isOutrun reports whether other consumers keep taking the entries of this consumer's tickets.
func (p *picker) isOutrun() bool { return p.lostTickets >= maxLostTickets }

// spreadOut reacts to a lost race for an entry. The consumer either turns to tickets, or increases the number of
// buckets and chooses a new one.
func (p *picker) spreadOut(wantsTickets bool) {
	p.collisions++
	if p.keepsOrder(wantsTickets) {
		p.needsTickets = p.cursor+1 < len(p.entries) // otherwise there is nothing to divide
		return
	}

	p.collidedAt = time.Now()
	p.bucketCount = min(4*p.bucketCount, maxBuckets)
	p.bucket = rand.Uint32()
	p.cursor = 0
}

// leaveBuckets returns to the front of the queue. The list must then be reread, because the entries in other buckets
// have probably been claimed.
func (p *picker) leaveBuckets() {
	p.lostTickets = 0
	if p.bucketCount > 1 {
		p.bucketCount = 1
		p.invalidate()
	}
}
