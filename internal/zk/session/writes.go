package session

import (
	"context"
	"sync"
	"time"
)

// WriteTracker records whether the writes sent with a context were answered. Retry loops and concurrent calls
// often return the context's error in place of the write's error, so the final error alone does not show
// whether an interrupted command may have changed something. A nil *WriteTracker records nothing.
type WriteTracker struct {
	mu                 sync.Mutex
	unanswered         bool
	unansweredAt       time.Duration // when the client last gave up on a reply
	laterWriteAnswered bool          // a write sent after unansweredAt was answered
}

type writesKey struct{}

// TrackWrites returns a context whose writes are tracked. [WriteTrackerOf] returns the tracker.
func TrackWrites(ctx context.Context) context.Context {
	return context.WithValue(ctx, writesKey{}, &WriteTracker{})
}

// WriteTrackerOf returns the tracker of ctx, or nil.
func WriteTrackerOf(ctx context.Context) *WriteTracker {
	w, _ := ctx.Value(writesKey{}).(*WriteTracker)
	return w
}

// Record adds a write that was pending from sent to finished, on a monotonic clock.
func (w *WriteTracker) Record(sent, finished time.Duration, answered bool) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !answered {
		w.unanswered = true
		w.unansweredAt = max(w.unansweredAt, finished)
		w.laterWriteAnswered = false
	} else if sent > w.unansweredAt {
		w.laterWriteAnswered = true
	}
}

// AnyUnanswered reports whether any write got no reply.
func (w *WriteTracker) AnyUnanswered() bool {
	if w == nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.unanswered
}

// OutcomeUnknown reports whether a write got no reply and no later write was answered. A caller that
// continues to write is assumed to have found out what happened, or to have retried the write safely.
func (w *WriteTracker) OutcomeUnknown() bool {
	if w == nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.unanswered && !w.laterWriteAnswered
}
