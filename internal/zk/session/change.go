package session

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// State is the connection state of a [Loop].
type State int

// The states of a loop.
const (
	Connected State = iota // a session is open
	Lost                   // the session was lost and is being replaced
	NoServer               // no server is available; the loop keeps retrying
)

// Change describes a state transition of a [Loop].
type Change struct {
	State State
	Why   error // nil for Connected
	First bool  // the change concerns the loop's first session
}

// String describes the change for the user.
func (c Change) String() string {
	switch {
	case c.State == Connected:
		return "connected"
	case c.State == Lost:
		return "the session was lost; continuing with a new one"
	case c.First:
		return fmt.Sprintf("%v; waiting for a server", c.Why)
	}
	text := ErrNoServer.Error() + "; waiting for one"
	var joined interface{ Unwrap() []error }
	if errors.As(c.Why, &joined) {
		if parts := joined.Unwrap(); len(parts) == 2 && errors.Is(parts[0], ErrNoServer) {
			text += fmt.Sprintf(" (%v)", parts[1])
		}
	}
	return text
}

const (
	// maxReasons limits how many distinct errors are reported immediately during one outage. The text may
	// differ on every attempt, for example in a port number.
	maxReasons = 5
	// The interval between outage reminders doubles from minReminderInterval up to maxReminderInterval.
	minReminderInterval, maxReminderInterval = 15 * time.Second, time.Hour
)

// OutageLimiter rate-limits messages about a server outage. The zero value is ready to use, and it is safe for
// concurrent use.
type OutageLimiter struct {
	mu         sync.Mutex
	reasons    []string // errors already reported
	reportedAt time.Time
	interval   time.Duration
}

// ShouldReport reports whether the connection error why should be shown to the user. A new error is shown
// immediately, and a repeated one at growing intervals. Passing nil marks the end of the outage.
func (o *OutageLimiter) ShouldReport(why error) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case why == nil:
		o.reasons, o.interval = nil, 0
		return false
	case len(o.reasons) < maxReasons && !slices.Contains(o.reasons, why.Error()):
		o.reasons, o.interval = append(o.reasons, why.Error()), max(o.interval, minReminderInterval)
	case time.Since(o.reportedAt) >= o.interval:
		o.interval = min(2*o.interval, maxReminderInterval)
	default:
		return false
	}
	o.reportedAt = time.Now()
	return true
}
