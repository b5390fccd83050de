//go:build unix

package runner

import "time"

const (
	callbackTimeout     = 100 * time.Millisecond // how long enqueue waits for a callback to return
	maxPendingCallbacks = 100                    // callbacks are dropped while this many are queued
)

// notifier runs the OnMessage, OnWarning and Notify callbacks in order on a separate goroutine, because a
// callback that writes to a full pipe blocks.
type notifier struct {
	calls    chan func()
	lastDone chan struct{} // closed when the most recently queued callback has returned
}

// enqueue schedules f and waits briefly for it, unless an earlier call is still running.
func (n *notifier) enqueue(f func()) {
	if n.calls == nil {
		n.calls = make(chan func(), maxPendingCallbacks)
		go func(calls <-chan func()) { // exits once finish has been called and the queue is empty
			for call := range calls {
				call()
			}
		}(n.calls)
	}

	waits := n.isIdle()
	returned := make(chan struct{})
	select {
	case n.calls <- func() { defer close(returned); f() }:
		n.lastDone = returned
	default:
		return
	}

	if waits {
		n.wait(callbackTimeout)
	}
}

func (n *notifier) isIdle() bool {
	select {
	case <-n.lastDone:
		return true
	default:
		return n.lastDone == nil
	}
}

func (n *notifier) wait(limit time.Duration) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-n.lastDone:
	case <-timer.C:
	}
}

// finish closes the queue, and waits up to drainTimeout for the queued callbacks to return.
func (n *notifier) finish() {
	if n.calls != nil {
		close(n.calls)
		n.wait(drainTimeout)
	}
}
