package ops

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

// replyBudget limits the bytes of the replies that the bulk reads of one session wait for. A server builds each
// reply in its heap, and has no limit of its own. A single znode that exceeds the budget is read alone.
const replyBudget = 16 << 20

// After bulk reads have lost a connection, they may have been too much for the server. The next server gets one
// batch at a time, and each lost connection divides the size of batches again.
const (
	cutDivisor  = 4
	cautionTime = time.Minute // after the last lost connection
)

// readBudget shares replyBudget among the bulk reads of a session.
type readBudget struct {
	bytes     *semaphore.Weighted
	readValue atomic.Bool // a bulk read has asked for a single value

	mu      sync.Mutex
	divisor int
	until   time.Time // when divisor no longer applies
	lastCut *zkTransport
	value   int // the size to expect of an unknown value
}

func newReadBudget(maxBuffer int) *readBudget {
	return &readBudget{bytes: semaphore.NewWeighted(replyBudget), value: max(maxBuffer, MaxRequest)}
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

// batchDivisor returns the number by which the size of batches is divided.
func (b *readBudget) batchDivisor() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Now().After(b.until) {
		return 1
	}
	return b.divisor
}

// noteCut records that a batch has lost the connection s.
func (b *readBudget) noteCut(s *zkTransport) {
	divisor := min(b.batchDivisor()*cutDivisor, maxInFrame)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.lastCut != s {
		b.lastCut = s
		b.divisor = divisor
		b.until = time.Now().Add(cautionTime)
	}
}

// valueBytes returns the size to expect of an unknown value: the largest that is possible.
func (b *readBudget) valueBytes() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.value
}

// noteValue records the size of a value. The servers may have a larger jute.maxbuffer than the Config says.
func (b *readBudget) noteValue(size int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.value = max(b.value, size)
}
