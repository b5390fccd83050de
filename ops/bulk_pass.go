package ops

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/zooctl/zooctl/internal/wire"
)

// Batch limits for a readPass. A batch is either one multiRead or several requests in one socket write.
const (
	batchesInFlight  = 4
	batchReplyBytes  = replyBudget / 2 // worst case; the server builds one batch while the client reads another
	targetBatchBytes = 1 << 20         // expected reply bytes per batch; a server needs several times as much memory
	maxPerMultiRead  = 250             // znodes in a multiRead

	// maxPipelinedReads limits the separate requests in a batch. With 500 pending requests, a follower in a
	// three-server ensemble stops reading from all clients.
	maxPipelinedReads = 100

	// maxReadsDuringDetection is the number of znodes that a pass reads with separate requests, rather than wait a
	// round trip to learn whether the servers support multiRead.
	maxReadsDuringDetection = 16
)

// Child lists and ACLs have no useful maximum size. A readPass starts with a pessimistic size estimate and
// lowers it as results arrive.
const (
	initialSizeEstimate = 1 << 20
	minSizeEstimate     = replyBudget / (batchesInFlight * maxPerMultiRead)

	// samplePaddingBytes is added to the observed bytes, so that each reply received allows at most four more in
	// flight.
	samplePaddingBytes = replyBudget / 4

	nameBytes = 1 << 10 // assumed per child when the Stat gives the child count
	statBytes = 100     // a Stat with its headers
)

// readPass sends the same read operations for many znodes, within the session's reply budget.
type readPass struct {
	bulkReader
	reads     []wire.Op
	byteLimit int // stop reading after this many bytes; 0 means no limit

	mu                         sync.Mutex
	unread                     []*Visit
	useMultiRead               bool // use multiRead
	reservedBytes              int  // bytes to reserve for a child list or ACL of unknown size
	typicalBytes               int  // likely bytes of a result of unknown size
	receivedBytes              int  // total size of the values, child lists and ACLs read so far
	sampledCount, sampledBytes int  // number of results so far, and the size of their child lists and ACLs
	shuffled                   bool // the znodes are in random order, so the values so far are a sample of the rest
	values                     valueSample
}

// run reads the znodes.
func (p *readPass) run(ctx context.Context) error {
	single := func(op wire.Op) bool { return op != wire.OpGetData && op != wire.OpGetChildren }
	prefersMultiRead := p.isPartOfBulkRead() && !p.watch && !slices.ContainsFunc(p.reads, single)

	switch {
	case !prefersMultiRead:
	case len(p.unread) <= maxReadsDuringDetection && p.c.features.knownKind() == kindUnknown:
		wait := p.c.detectMeanwhile(ctx)
		defer wait()
	default:
		err := p.c.checkOpSupported(ctx, wire.OpMultiRead)
		if err != nil && !errors.Is(err, ErrUnsupported) {
			return wrapError("read", p.unread[0].Path, err)
		}
		p.useMultiRead = err == nil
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
				cancel(err) // the first error wins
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

// prepare sets the initial size estimates. If there are many znodes of unknown size, it shuffles them so that
// the first replies are a random sample.
func (p *readPass) prepare(random func() uint64) {
	p.reservedBytes = initialSizeEstimate
	p.typicalBytes = targetBatchBytes / 2

	// ACLs come in few varieties, so the session's earlier ACLs count as a part of the sample. That is not true of
	// values and child lists, which differ from one level of a tree to the next.
	if earlier := p.c.budget.aclSample(); earlier.count > 0 && p.readsOnlyACLs() {
		p.sampledCount, p.sampledBytes = earlier.count, earlier.bytes
		p.typicalBytes = earlier.bytes / earlier.count
		p.reservedBytes = min(p.estimateFromSample(), initialSizeEstimate)
	}

	p.shuffled = len(p.unread) > replyBudget/initialSizeEstimate && !p.knowsSize(p.unread[0])
	if p.shuffled {
		p.unread = stratifiedShuffle(p.unread, random)
	}
}

func (p *readPass) readsOnlyACLs() bool { return len(p.reads) == 1 && p.reads[0] == wire.OpGetACL }

// estimateFromSample returns the bytes to reserve for a child list or ACL. The sample must not be empty.
func (p *readPass) estimateFromSample() int {
	return max((samplePaddingBytes+2*p.sampledBytes)/p.sampledCount, minSizeEstimate)
}

// isPartOfBulkRead reports whether the session is reading many znodes, in this pass or in successive ones. If
// so, multiRead is preferable: a server caches its last 400 getData replies on the heap, but no multiRead
// replies.
func (p *readPass) isPartOfBulkRead() bool {
	if len(p.unread) != 1 {
		return len(p.unread) > 1
	}
	return p.pinnedTransport == nil && p.reads[0] == wire.OpGetData && p.c.budget.sawSingleValueRead.Swap(true)
}

// knowsSize reports whether the reply size for v is known in advance.
func (p *readPass) knowsSize(v *Visit) bool {
	return p.reads[0] == wire.OpExists || (p.reads[0] != wire.OpGetACL && v.hasStat())
}

// nextBatch returns the next batch, which is empty when the pass is finished.
func (p *readPass) nextBatch() []*Visit {
	p.mu.Lock()
	defer p.mu.Unlock()
	var batch []*Visit
	for len(batch) == 0 && len(p.unread) > 0 && (p.byteLimit == 0 || p.receivedBytes < p.byteLimit) {
		n, _ := p.batchSize(p.unread)
		batch = slices.DeleteFunc(slices.Clone(p.unread[:n]), func(v *Visit) bool { return v.Err != nil })
		p.unread = p.unread[n:]
	}
	return batch
}

// batchSize returns how many of the znodes fit in one batch (at least one) and their expected reply size. The
// caller must hold p.mu.
func (p *readPass) batchSize(some []*Visit) (n, size int) {
	maxCount := maxPipelinedReads / len(p.reads)
	if p.useMultiRead {
		maxCount = p.c.budget.multiReadLimit()
	}

	value, limit := p.c.budget.worstCaseValueBytes(), batchReplyBytes
	if estimate := p.values.bytesToReserve(value); p.shuffled && estimate < value && p.reads[0] == wire.OpGetData {
		// Smaller batches spread an underestimate over several replies.
		value, limit = estimate, replyBudget/batchesInFlight
	}

	divisor := p.c.budget.batchDivisor()
	room := p.c.batchBytes() // bytes left in the request
	likely := 0
	for _, v := range some {
		const overhead = 14 // bytes of a read, besides the path
		room -= len(p.reads) * (overhead + len(p.chroot()) + len(v.Path))
		next := p.expectedBytes(v, value)
		if p.knowsSize(v) {
			likely += next
		} else {
			likely += p.typicalBytes
		}

		if n > 0 && (likely > targetBatchBytes || n >= maxCount/divisor || next > limit/divisor-size || room < 0) {
			break
		}
		n++
		size += next
	}

	return n, size
}

// expectedBytes returns the reply bytes to reserve for one znode. value is the size to assume for unknown
// data.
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
			size += statBytes + childListBytes(v.Stat)
		default:
			size += p.reservedBytes
		}
	}
	return size
}

// childListBytes returns the size to reserve for the list of children of a znode.
func childListBytes(s Stat) int {
	return min(int(max(s.NumChildren, 0)), replyBudget/nameBytes) * nameBytes
}

// readBatch reads a batch of znodes, and retries unanswered reads in smaller batches.
func (p *readPass) readBatch(ctx context.Context, batch []*Visit) error {
	var retries retryBudget
	maxCount := len(batch)
	failed := false
	refused := 0 // size of the previous attempt, if it exceeded the server's multiRead limits

	for len(batch) > 0 {
		count := min(maxCount, len(batch))
		if refused > 0 {
			// Other batches may have raised the session's limit again.
			count = min(count, max(1, refused/2))
		}

		p.mu.Lock()
		n, size := p.batchSize(batch[:count])
		// Fall back to getData only to retry a single znode. Servers cache getData replies, which doubles the memory
		// used.
		retriesOneZnode := n == 1 && (failed || refused == 1)
		multi := p.useMultiRead && !retriesOneZnode
		p.mu.Unlock()

		first := batch[0].Path
		remaining, err := p.readBatchOnce(ctx, batch[:n], size, multi)
		batch = batch[n-len(remaining):]
		copy(batch, remaining)
		if len(remaining) < n {
			retries = retryBudget{}
		}

		// If BadArguments has a cause other than the limits, the plain read of a single znode reports it.
		if multi && errors.Is(err, ErrBadArguments) {
			p.c.budget.recordMultiReadRefused(n)
			refused = n
			continue
		}
		refused = 0
		failed = failed || err != nil

		switch {
		case err == nil:
			if multi && len(remaining) == 0 {
				p.c.budget.recordMultiReadAccepted()
			}
		case p.pinnedTransport != nil && isConnectionLoss(err):
			return ErrMissed
		case multi && errors.Is(err, ErrUnsupported):
			p.mu.Lock()
			p.useMultiRead = false
			p.mu.Unlock()
		case n > 1 && (errors.Is(err, errDisconnected) || errors.Is(err, ErrTooLarge)):
			maxCount = max(1, n/batchShrinkFactor)
		default:
			if err := retries.wait(ctx, p.c, err); err != nil {
				return wrapError("read", first, err)
			}
			maxCount = max(1, n/2)
		}
	}
	return nil
}

// readBatchOnce makes one attempt to read a batch. It returns the znodes that got no reply, and the reason.
func (p *readPass) readBatchOnce(ctx context.Context, batch []*Visit, size int, multi bool) (remaining []*Visit, err error) {
	divisor := p.c.budget.batchDivisor()
	release, err := p.c.budget.reserve(ctx, size)
	if err != nil {
		return batch, err
	}
	defer release()

	s := p.pinnedTransport
	if s == nil {
		if s, err = p.c.awaitTransport(ctx); err != nil {
			return batch, err
		}
	}
	if p.c.budget.batchDivisor() > divisor {
		return batch, nil // a connection was lost meanwhile, so the batch is too large now
	}

	// A denial erases the results of earlier passes, so save them in case another password restores access.
	var before []Visit
	if p.c.rotation.turn != nil {
		for _, v := range batch {
			before = append(before, *v)
		}
	}

	if multi {
		remaining, err = p.readMulti(ctx, s, batch)
	} else {
		remaining, err = p.readPipelined(ctx, s, batch)
	}

	if before != nil && p.regainsAccess(ctx, s, batch) {
		for i, v := range batch {
			v.Found, v.ACL = before[i].Found, before[i].ACL
		}
		return batch, errUnsent
	}

	if len(batch) > 1 && errors.Is(err, errDisconnected) && !s.hitUnsupportedOp.Load() {
		p.c.budget.recordDisconnect(s)
	}
	if len(remaining) < len(batch) {
		p.updateEstimates(batch, len(batch)-len(remaining))
	}
	return remaining, err
}

// regainsAccess reports whether a read in batch was denied on s, but is allowed with another password.
func (p *readPass) regainsAccess(ctx context.Context, s *zkTransport, batch []*Visit) bool {
	i := slices.IndexFunc(batch, func(v *Visit) bool { return errors.Is(v.Err, ErrNoAuth) })
	return i >= 0 && p.c.retryDenied(ctx, s.connNumber, batch[i].Path, func(ctx context.Context) bool {
		_, err := p.c.roundTripWithRetry(ctx, p.request(p.reads[0], batch[i].Path, false))
		return errors.Is(err, ErrNoAuth)
	})
}

// updateEstimates refines the size estimates after a batch. answered is the number of znodes that got a
// reply.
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

	p.c.budget.recordValueSize(largest)
	if p.readsOnlyACLs() {
		p.c.budget.recordACLs(answered, lists)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.receivedBytes += lists + values
	p.sampledCount += answered
	p.sampledBytes += lists
	p.values.count += answered
	p.values.bytes += values

	p.typicalBytes = max(p.receivedBytes/p.sampledCount, (lists+values)/answered)
	p.reservedBytes = max(p.estimateFromSample(), lists/answered)
}
