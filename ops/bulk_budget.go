package ops

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

// replyBudget limits the reply bytes in flight for the bulk reads of one session. A server builds each reply
// on its heap and does not limit their total size. A znode that exceeds the budget is read on its own.
const replyBudget = 16 << 20

// A connection loss during a bulk read may mean that the read overloaded the server. For a while afterwards,
// only one batch is sent at a time, and each connection loss shrinks the batches further.
const (
	batchShrinkFactor = 4
	batchShrinkPeriod = time.Minute // how long batches stay small after the last connection loss
)

// readBudget shares replyBudget among the bulk reads of a session.
type readBudget struct {
	bytes              *semaphore.Weighted
	sawSingleValueRead atomic.Bool // an earlier readPass read just one value; see isPartOfBulkRead

	mu            sync.Mutex
	divisor       int
	shrinkUntil   time.Time // when divisor no longer applies
	lastLostConn  *zkTransport
	maxValueBytes int // assumed size of a value that has not been read
	multiReadSize int // most znodes in the next multiRead

	acls valueSample // the ACLs that recent bulk reads have returned
}

func newReadBudget(maxBuffer int) *readBudget {
	return &readBudget{
		bytes:         semaphore.NewWeighted(replyBudget),
		maxValueBytes: max(maxBuffer, MaxRequest),
		multiReadSize: maxPerMultiRead,
	}
}

// reserve waits until replies of this size fit into the budget.
func (b *readBudget) reserve(ctx context.Context, size int) (release func(), err error) {
	if size > replyBudget || b.batchDivisor() > 1 {
		size = replyBudget
	}
	if err := b.bytes.Acquire(ctx, int64(size)); err != nil {
		return nil, err
	}
	return func() { b.bytes.Release(int64(size)) }, nil
}

// batchDivisor returns the factor by which batches are shrunk after recent connection losses, or 1.
func (b *readBudget) batchDivisor() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Now().After(b.shrinkUntil) {
		return 1
	}
	return b.divisor
}

// recordDisconnect shrinks the batch size because connection s was lost during a batch.
func (b *readBudget) recordDisconnect(s *zkTransport) {
	divisor := min(b.batchDivisor()*batchShrinkFactor, maxPerMultiRead)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.lastLostConn != s {
		b.lastLostConn = s
		b.divisor = divisor
		b.shrinkUntil = time.Now().Add(batchShrinkPeriod)
	}
}

// multiReadLimit returns the most znodes to put in one multiRead.
//
// Since 3.9.7, a server refuses a multiRead with too many operations or too long a reply. It reveals neither
// its limits nor which one was exceeded. The first limit applies to every batch, whereas the second may concern
// a single znode. The session therefore uses additive increase and multiplicative decrease, which stays near
// an operation limit and recovers from an oversized reply.
func (b *readBudget) multiReadLimit() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.multiReadSize
}

// recordMultiReadRefused lowers multiReadLimit after a server has refused a multiRead of n znodes.
func (b *readBudget) recordMultiReadRefused(n int) {
	if n == 1 {
		return // a smaller batch would not have helped
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.multiReadSize = min(b.multiReadSize, n/2)
}

// recordMultiReadAccepted raises multiReadLimit.
func (b *readBudget) recordMultiReadAccepted() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.multiReadSize = min(b.multiReadSize+1, maxPerMultiRead)
}

// worstCaseValueBytes returns the worst-case size of a value that has not been read.
func (b *readBudget) worstCaseValueBytes() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.maxValueBytes
}

// recordValueSize raises the worst-case value size to size if necessary. The servers may have a larger
// jute.maxbuffer than the client was configured with.
func (b *readBudget) recordValueSize(size int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.maxValueBytes = max(b.maxValueBytes, size)
}

// maxACLSample limits the session's sample of ACLs, so that old ACLs do not outweigh recent ones. A sample of this
// size already allows full batches.
const maxACLSample = 256

// recordACLs adds count ACLs, with a total size of bytes, to the session's sample.
func (b *readBudget) recordACLs(count, bytes int) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.acls.count += count
	b.acls.bytes += bytes
	if b.acls.count > maxACLSample {
		b.acls = valueSample{count: maxACLSample, bytes: b.acls.bytes / b.acls.count * maxACLSample}
	}
}

// aclSample returns the session's sample of ACLs.
func (b *readBudget) aclSample() valueSample {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.acls
}
