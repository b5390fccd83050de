//go:build unix

package runner

import "time"

const (
	callbackTimeout     = 100 * time.Millisecond // limits the wait for one call
	maxPendingCallbacks = 100                    // limits the pending calls; further ones are dropped
)

// notifier runs the OnMessage, OnWarning and Notify callbacks in order on a separate goroutine, because a
// callback that writes to a full pipe blocks.
type notifier struct {
	calls    chan func()
	lastDone chan struct{} // closed when the last call has returned
}

// enqueue schedules f and waits briefly for it, unless an earlier call is still running.
func (s *notifier) enqueue(f func()) {
	if s.calls == nil {
		s.calls = make(chan func(), maxPendingCallbacks)
		go func(calls <-chan func()) { // ends after finish, when the last call returns
			for call := range calls {
				call()
			}
		}(s.calls)
	}
	waits := s.isIdle()
	returned := make(chan struct{})
	select {
	case s.calls <- func() { defer close(returned); f() }:
		s.lastDone = returned
	default:
		return
	}
	if waits {
		s.wait(callbackTimeout)
	}
}

func (s *notifier) isIdle() bool {
	select {
	case <-s.lastDone:
		return true
	default:
		return s.lastDone == nil
	}
}

func (s *notifier) wait(limit time.Duration) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-s.lastDone:
	case <-timer.C:
	}
}

// finish waits for the last call, for a limited time.
func (s *notifier) finish() {
	if s.calls != nil {
		close(s.calls)
		s.wait(drainTime)
	}
}
