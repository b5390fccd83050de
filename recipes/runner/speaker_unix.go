//go:build unix

package runner

import "time"

const (
	hearingTime = 100 * time.Millisecond // limits the wait for one call
	maxUnheard  = 100                    // limits the pending calls; further ones are dropped
)

// notifier runs the OnMessage, OnWarning and Notify callbacks in order on a separate goroutine, because a
// callback that writes to a full pipe blocks.
type speaker struct {
	calls chan func()
	heard chan struct{} // closed when the last call has returned
}

// enqueue schedules f and waits briefly for it, unless an earlier call is still running.
func (s *speaker) say(f func()) {
	if s.calls == nil {
		s.calls = make(chan func(), maxUnheard)
		go func(calls <-chan func()) { // ends after finish, when the last call returns
			for call := range calls {
				call()
			}
		}(s.calls)
	}
	waits := s.isHeard()
	heard := make(chan struct{})
	select {
	case s.calls <- func() { defer close(heard); f() }:
		s.heard = heard
	default:
		return
	}
	if waits {
		s.wait(hearingTime)
	}
}

func (s *speaker) isHeard() bool {
	select {
	case <-s.heard:
		return true
	default:
		return s.heard == nil
	}
}

func (s *speaker) wait(limit time.Duration) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-s.heard:
	case <-timer.C:
	}
}

// finish waits for the last call, for a limited time.
func (s *speaker) finish() {
	if s.calls != nil {
		close(s.calls)
		s.wait(drainTime)
	}
}
