package job

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/zk/session"
)

// Backlog tracks the attempts of one worker that reached their timeout before their output was printed. The
// worker records their results, and takes no new work until the output is printed. The zero value is empty.
type Backlog struct {
	mu      sync.Mutex
	count   int
	printed chan struct{} // closed when count drops to 0
	err     error         // the first print error
}

// BlockedMessage tells the user why a worker waits for its [Backlog].
const BlockedMessage = "this worker takes no new work until its output is read"

// add counts an attempt until awaitPrinted returns.
func (b *Backlog) add(awaitPrinted func() error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.count++
	if b.count == 1 {
		b.printed = make(chan struct{})
	}

	go func() { // a write cannot be interrupted, so this runs until the reader reads or closes
		err := awaitPrinted()

		b.mu.Lock()
		defer b.mu.Unlock()
		b.err = cmp.Or(b.err, err)
		b.count--
		if b.count == 0 {
			close(b.printed)
		}
	}()
}

// IsBlocked reports whether output is waiting for its reader, or could not be printed.
func (b *Backlog) IsBlocked() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.count > 0 || b.err != nil
}

// Wait blocks until the output is printed or ctx is done. It returns only print errors.
func (b *Backlog) Wait(ctx context.Context) error {
	b.mu.Lock()
	printed := b.printed
	b.mu.Unlock()
	if printed == nil {
		return nil
	}

	select {
	case <-printed:
	case <-ctx.Done():
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	return b.err
}

// WaitAfterLoss is [Backlog.Wait] for a worker that has given up its session. The next session would not know
// about the output, and could exit without printing it. If there is any output, zooctl first closes its own
// session, so that the session holds no work during the wait.
func (b *Backlog) WaitAfterLoss(ctx context.Context, conn io.Closer) {
	if b.IsBlocked() && session.IsOwnedByProgram(ctx) {
		_ = conn.Close() // if Close fails, the session expires
	}
	_ = b.Wait(ctx) // the caller reports the lost session instead
}

const (
	// maxQueuedBytes exceeds what an exited command can leave in its two pipes. Beyond it, a command that
	// keeps printing during its grace period is throttled to one write per minPrintWait.
	maxQueuedBytes = 8 << 20
	writeOverhead  = 2 << 10 // the approximate memory that a queued write needs besides its data
	// minPrintWait keeps the last output of a terminated command from counting as blocked.
	minPrintWait = 500 * time.Millisecond
)

// writeQueue performs the writes of one attempt in order. It applies backpressure until the deadline. After
// that it buffers, so that a blocked reader cannot delay the attempt's result.
type writeQueue struct {
	deadline time.Time // not modified while the command runs
	queued   atomic.Int64

	mu   sync.Mutex
	last chan struct{} // closed when the most recently queued function has returned
}

// enqueue calls f after all earlier functions, and closes the returned channel afterwards.
func (q *writeQueue) enqueue(f func()) <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	previous, done := q.last, make(chan struct{})
	q.last = done

	go func() { // runs until the reader reads or closes
		defer close(done)
		if previous != nil {
			<-previous
		}
		f()
	}()
	return done
}

// queuedWriter writes through a writeQueue.
type queuedWriter struct {
	queue *writeQueue
	to    io.Writer
}

// Write implements io.Writer. It never fails, because a printer reports its own errors, and errors on stderr
// do not affect an attempt.
func (w queuedWriter) Write(b []byte) (int, error) {
	q := w.queue
	data, size := bytes.Clone(b), int64(len(b)+writeOverhead)
	wait := time.Until(q.deadline)
	if q.queued.Add(size) > maxQueuedBytes {
		wait = minPrintWait
	}

	written := q.enqueue(func() {
		_, _ = w.to.Write(data)
		q.queued.Add(-size)
	})
	isClosedWithin(written, wait)
	return len(b), nil
}

func isClosedWithin(c <-chan struct{}, limit time.Duration) bool {
	select {
	case <-c:
		return true
	case <-time.After(limit):
		return false
	}
}
