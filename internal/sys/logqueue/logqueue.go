// Package logqueue writes log messages without letting a stalled reader block the program.
package logqueue

import (
	"io"
	"sync"
	"time"
)

const (
	// maxPending is the number of bytes that wait for a stalled reader. Beyond it, the older messages
	// are dropped, because the last one usually explains an exit.
	maxPending = 1 << 20
	// stallAfter is how long a write may take before the reader counts as stalled.
	stallAfter = 100 * time.Millisecond
)

// Queue is an io.Writer that passes messages to Out in order. It is safe for concurrent use.
type Queue struct {
	Out io.Writer

	mu        sync.Mutex
	pending   []byte
	drained   chan struct{} // closed when everything is written; nil while nothing is pending
	busySince time.Time
}

// Write queues one message. Unless the reader is stalled, it waits until the message is written, so that the
// message keeps its place among the output of child processes.
func (q *Queue) Write(message []byte) (int, error) {
	q.mu.Lock()
	if len(q.pending) >= maxPending {
		q.pending = []byte("zooctl: earlier messages were dropped because stderr was blocked\n")
	}
	q.pending = append(q.pending, message...)
	if q.drained == nil {
		q.drained, q.busySince = make(chan struct{}), time.Now()
		go q.drain() // exits when nothing is pending
	}
	limit := stallAfter - time.Since(q.busySince)
	q.mu.Unlock()
	q.Flush(limit)
	return len(message), nil
}

func (q *Queue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.pending) > 0 {
		text := q.pending
		q.pending = nil
		q.mu.Unlock()
		_, _ = q.Out.Write(text) // there is nowhere to report the error
		q.mu.Lock()
	}
	close(q.drained)
	q.drained = nil
}

// Backlog returns a channel that is closed when all messages are written. It returns nil if they already are.
func (q *Queue) Backlog() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.drained
}

// Flush waits until all messages are written, but not longer than limit.
func (q *Queue) Flush(limit time.Duration) {
	if drained := q.Backlog(); drained != nil {
		select {
		case <-drained:
		case <-time.After(limit):
		}
	}
}
