package proxy

import (
	"fmt"
	"sync"
)

// maxNotices limits the number of distinct messages, so that a misbehaving client cannot flood stderr.
const maxNotices = 20

// Notices prints the proxy's warnings, each distinct message only once. It uses a separate goroutine so that
// a blocked stderr never delays a client.
type Notices struct {
	queue chan string
	done  chan struct{}

	mu   sync.Mutex
	seen map[string]bool
}

// StartNotices starts a goroutine that calls show for each queued message. Call [Notices.Close] to stop it.
func StartNotices(show func(string)) *Notices {
	n := &Notices{queue: make(chan string, maxNotices+2), done: make(chan struct{}), seen: make(map[string]bool)}
	go func() { // exits when the queue is closed
		defer close(n.done)
		for text := range n.queue {
			show(text)
		}
	}()
	return n
}

// Add queues a message, unless it is a duplicate or the limit is reached. It never blocks.
func (n *Notices) Add(text string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.seen[text] && len(n.seen) < maxNotices {
		n.seen[text] = true
		n.queue <- text
	}
}

// AddSlowTrace queues a notice that the trace is dropping events. It is exempt from the limit and must be
// called at most once. The trace drops events rather than slow a client down, because that would change the
// client's behaviour.
func (n *Notices) AddSlowTrace() {
	n.queue <- "the trace is read too slowly; dropping events to avoid delaying clients (--summary counts all events)"
}

// AddTruncatedTrace queues a notice that the end of the trace is missing. It is exempt from the limit and
// must be called at most once.
func (n *Notices) AddTruncatedTrace(events int64) {
	n.queue <- fmt.Sprintf("the trace is incomplete: the last %d events were not read", events)
}

// Close closes the queue. Use Done to wait for the remaining messages to be shown.
func (n *Notices) Close() { close(n.queue) }

// Done returns a channel that is closed once all messages have been shown after Close.
func (n *Notices) Done() <-chan struct{} { return n.done }
