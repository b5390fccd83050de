package cli

import (
	"io"
	"sync"
	"time"
)

const (
	// maxPendingLog is the number of bytes that wait for a stalled reader. Beyond it, the older messages
	// are dropped, because the last one usually explains an exit.
	maxPendingLog = 1 << 20
	// logStallAfter is how long a write may take before the reader counts as stalled.
	logStallAfter = 100 * time.Millisecond
)

// logQueue is an io.Writer that passes messages to out in order, without letting a stalled reader block the
// program. It is safe for concurrent use.
type logQueue struct {
	out io.Writer

	mu        sync.Mutex
	pending   []byte
	drained   chan struct{} // closed when everything is written; nil while nothing is pending
	busySince time.Time
}

// Write queues one message. Unless the reader is stalled, it waits until the message is written, so that the
// message keeps its place among the output of child processes.
func (q *logQueue) Write(message []byte) (int, error) {
	q.mu.Lock()
	if len(q.pending) >= maxPendingLog {
		q.pending = []byte("zooctl: earlier messages were dropped because stderr was blocked\n")
	}
	q.pending = append(q.pending, message...)

	if q.drained == nil {
		q.drained, q.busySince = make(chan struct{}), time.Now()
		go q.drain() // exits when nothing is pending
	}
	limit := logStallAfter - time.Since(q.busySince)
	q.mu.Unlock()

	q.Flush(limit)
	return len(message), nil
}

func (q *logQueue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.pending) > 0 {
		text := q.pending
		q.pending = nil
		q.mu.Unlock()
		_, _ = q.out.Write(text) // there is nowhere to report the error
		q.mu.Lock()
	}
	close(q.drained)
	q.drained = nil
}

// Backlog returns a channel that is closed when all messages are written. It returns nil if they already are.
func (q *logQueue) Backlog() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.drained
}

// Flush waits until all messages are written, but not longer than limit.
func (q *logQueue) Flush(limit time.Duration) {
	if drained := q.Backlog(); drained != nil {
		select {
		case <-drained:
		case <-time.After(limit):
		}
	}
}
