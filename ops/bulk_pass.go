package ops

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/ops/wire"
)

// The limits of the batches of a pass. A batch is one multiRead, or single requests in one write.
const (
	batchesInFlight = 4
	batchReplyBytes = replyBudget / 2 // at worst: the server works on one batch while the client reads another
	likelyBytes     = 1 << 20         // of the replies to a batch: a server needs several times their size to build them
	maxInFrame      = 250             // znodes in a multiRead
	maxInWrite      = 100             // single requests: at 500 pending ones, a follower of three stops reading from all clients
)

// Lists of children and ACLs have no useful maximum size. A pass expects large ones at first, and smaller ones
// as its sample grows.
const (
	firstGuess = 1 << 20
	leastGuess = replyBudget / (batchesInFlight * maxInFrame)
	doubtBytes = replyBudget / 4 // added to the sample: at most four results are pending for each that has come
	nameBytes  = 1 << 10         // expected for each child, if the Stat gives their number
	statBytes  = 100             // a Stat with its headers
)

// readPass sends the same reads for many znodes, within the budget of the session.
type readPass struct {
	reader
	reads     []wire.Op
	byteLimit int // bytes after which the remaining znodes stay unread; 0 is no limit

	mu                    sync.Mutex
	unread                []*Visit
	multi                 bool // use multiRead
	reservedBytes         int  // bytes to reserve for a result without a maximum size
	typicalBytes          int  // likely bytes of a result of unknown size
	received              int  // bytes
	sampled, sampledBytes int  // the results so far, and the bytes of their lists
	shuffled              bool // the znodes are in random order, so the values so far are a sample of the rest
	values                valueSample
}

// run reads the znodes.
func (p *readPass) run(ctx context.Context) error {
	single := func(op wire.Op) bool { return op != wire.OpGetData && op != wire.OpGetChildren }
	if p.isOneOfMany() && !p.watch && !slices.ContainsFunc(p.reads, single) {
		err := p.c.require(ctx, wire.OpMultiRead)
		if err != nil && !errors.Is(err, ErrUnsupported) {
			return wrapError("read", p.unread[0].Path, err)
		}
		p.multi = err == nil
	}
	p.prepare(rand.Uint64)
	first := p.nextBatch()
	if len(p.unread) == 0 {
		return p.readBatch(ctx, first)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	work := func(batch []*Visit) {
		for ; len(batch) > 0; batch = p.nextBatch() {
			if err := p.readBatch(ctx, batch); err != nil {
				cancel(err) // the first one stays
				return
			}
		}
	}
	var wg sync.WaitGroup
	for range batchesInFlight - 1 {
		wg.Go(func() { work(p.nextBatch()) })
	}
	work(first)
	wg.Wait()
	return context.Cause(ctx)
}

// prepare sets the first estimates, and the order of the reads.
func (p *readPass) prepare(random func() uint64) {
	p.reservedBytes = firstGuess
	p.typicalBytes = likelyBytes / 2
	if p.shuffled = len(p.unread) > replyBudget/firstGuess && !p.knowsSize(p.unread[0]); p.shuffled {
		p.unread = sampleOrder(p.unread, random)
	}
}

// isOneOfMany reports whether the session reads many znodes, at once or in turn. A server keeps the replies to the
// last 400 getData requests in its heap, but none of a multiRead.
func (p *readPass) isOneOfMany() bool {
	if len(p.unread) != 1 {
		return len(p.unread) > 1
	}
	return p.pinned == nil && p.reads[0] == wire.OpGetData && p.c.budget.readValue.Swap(true)
}

// knowsSize reports whether the size of the replies about v is known beforehand.
func (p *readPass) knowsSize(v *Visit) bool {
	return p.reads[0] == wire.OpExists || (p.reads[0] != wire.OpGetACL && v.hasStat())
}

// nextBatch returns the next batch, or none at the end.
func (p *readPass) nextBatch() []*Visit {
	p.mu.Lock()
	defer p.mu.Unlock()
	var batch []*Visit
	for len(batch) == 0 && len(p.unread) > 0 && (p.byteLimit == 0 || p.received < p.byteLimit) {
		n, _ := p.batchSize(p.unread)
		batch = slices.DeleteFunc(slices.Clone(p.unread[:n]), func(v *Visit) bool { return v.Err != nil })
		p.unread = p.unread[n:]
	}
	return batch
}

// batchSize returns how many of the znodes make a batch, at least one, and the expected size of their replies. The
// caller holds mu.
func (p *readPass) batchSize(some []*Visit) (n, size int) {
	most := maxInWrite / len(p.reads)
	if p.multi {
		most = maxInFrame
	}
	value, limit := p.c.budget.valueBytes(), batchReplyBytes
	if estimate := p.values.reserve(value); p.shuffled && estimate < value && p.reads[0] == wire.OpGetData {
		value, limit = estimate, replyBudget/batchesInFlight // a wrong estimate is spread over several replies
	}
	caution := p.c.budget.batchDivisor()
	room := p.c.batchBytes() // in the request
	likely := 0
	for _, v := range some {
		const overhead = 14 // bytes of a read, besides the path
		room -= len(p.reads) * (overhead + len(p.c.cfg.Chroot) + len(v.Path))
		next := p.expectedBytes(v, value)
		if p.knowsSize(v) {
			likely += next
		} else {
			likely += p.typicalBytes
		}
		if n > 0 && (likely > likelyBytes || n >= most/caution || next > limit/caution-size || room < 0) {
			break
		}
		n++
		size += next
	}
	return n, size
}

// expectedBytes returns the size to reserve for the replies about one znode. value is that of an unknown value.
func (p *readPass) expectedBytes(v *Visit, value int) int {
	size := 0
	known := v.hasStat()
	for _, op := range p.reads {
		switch {
		case op == wire.OpExists:
			size += statBytes
		case op == wire.OpGetData && known:
			size += statBytes + int(max(v.Stat.DataLength, 0))
		case op == wire.OpGetData:
			size += value
		case op != wire.OpGetACL && known:
			size += statBytes + listBytes(v.Stat)
		default:
			size += p.reservedBytes
		}
	}
	return size
}

// listBytes returns the size to reserve for the list of children of a znode.
func listBytes(s Stat) int { return min(int(max(s.NumChildren, 0)), replyBudget/nameBytes) * nameBytes }

// readBatch reads znodes. It asks again for those that get no answer, in smaller parts.
func (p *readPass) readBatch(ctx context.Context, batch []*Visit) error {
	var tries retryBudget
	most := len(batch)
	failed := false
	for len(batch) > 0 {
		p.mu.Lock()
		n, size := p.batchSize(batch[:min(most, len(batch))])
		multi := p.multi && (n > 1 || !failed) // servers cache the replies to single reads, which doubles large values
		p.mu.Unlock()
		first := batch[0].Path
		left, err := p.exchange(ctx, batch[:n], size, multi)
		batch = batch[n-len(left):]
		copy(batch, left)
		failed = failed || err != nil
		if len(left) < n {
			tries = retryBudget{}
		}
		switch {
		case err == nil:
		case p.pinned != nil && lostConnection(err):
			return ErrMissed
		case multi && errors.Is(err, ErrUnsupported):
			p.mu.Lock()
			p.multi = false
			p.mu.Unlock()
		case n > 1 && (errors.Is(err, errCut) || errors.Is(err, ErrTooLarge)):
			most = max(1, n/cutDivisor)
		default:
			if err := tries.wait(ctx, p.c, err); err != nil {
				return wrapError("read", first, err)
			}
			most = max(1, n/2)
		}
	}
	return nil
}

// exchange asks for znodes once. It returns those without an answer, and the reason.
func (p *readPass) exchange(ctx context.Context, batch []*Visit, size int, multi bool) (left []*Visit, err error) {
	caution := p.c.budget.batchDivisor()
	release, err := p.c.budget.reserve(ctx, size)
	if err != nil {
		return batch, err
	}
	defer release()
	s := p.pinned
	if s == nil {
		if s, err = p.c.awaitTransport(ctx); err != nil {
			return batch, err
		}
	}
	if p.c.budget.batchDivisor() > caution {
		return batch, nil // a connection was lost meanwhile, so the batch is too large now
	}
	if multi {
		left, err = p.askTogether(ctx, s, batch)
	} else {
		left, err = p.askSingly(ctx, s, batch)
	}
	if len(batch) > 1 && errors.Is(err, errCut) && !s.refusedOp.Load() {
		p.c.budget.noteCut(s)
	}
	if len(left) < len(batch) {
		p.updateEstimates(batch, len(batch)-len(left))
	}
	return left, err
}

// updateEstimates adjusts the expected sizes to the results of a batch, of which so many have come.
func (p *readPass) updateEstimates(batch []*Visit, answered int) {
	var lists, values, largest int
	for _, v := range batch {
		for _, name := range v.Children {
			lists += 4 + len(name)
		}
		for _, e := range v.ACL {
			lists += 12 + len(e.Scheme) + len(e.ID)
		}
		values += len(v.Data)
		largest = max(largest, len(v.Data))
	}
	p.c.budget.noteValue(largest)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.received += lists + values
	p.sampled += answered
	p.sampledBytes += lists
	p.values.count += answered
	p.values.bytes += values
	p.typicalBytes = max(p.received/p.sampled, (lists+values)/answered)
	p.reservedBytes = max((doubtBytes+2*p.sampledBytes)/p.sampled, lists/answered, leastGuess)
}
