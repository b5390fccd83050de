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

	Outage time.Duration // for Connected, the duration of the reported outage that has ended, or 0
}

// String describes the change for the user.
func (c Change) String() string {
	switch {
	case c.Outage > 0:
		return fmt.Sprintf("a server is reachable again after %v", c.Outage.Truncate(100*time.Millisecond))
	case c.State == Connected:
		return "connected"
	case c.State == Lost && errors.Is(c.Why, ErrDataLost):
		return ErrDataLost.Error() + "; giving up the session"
	case c.State == Lost && errors.Is(c.Why, ErrSteppedAside):
		return c.Why.Error()
	case c.State == Lost:
		return "the session was lost; continuing with a new one"
	case c.First:
		return fmt.Sprintf("%v; waiting for a server", c.Why)
	}

	text := ErrNoServer.Error() + "; waiting for one" // scripts match this text
	for why := c.Why; ; {
		var joined interface{ Unwrap() []error }
		if !errors.As(why, &joined) || len(joined.Unwrap()) != 2 {
			return text
		}
		parts := joined.Unwrap()
		why = parts[1]
		if errors.Is(parts[0], ErrNoServer) { // otherwise a timeout wraps the error
			return fmt.Sprintf("%s (%v)", text, why)
		}
	}
}

// OutageError is a connection error that knows when the outage began.
type OutageError struct {
	Err   error
	Since time.Time
}

func (e *OutageError) Error() string { return e.Err.Error() }
func (e *OutageError) Unwrap() error { return e.Err }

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
	mu           sync.Mutex
	reasons      []string // errors already reported
	reportedAt   time.Time
	interval     time.Duration
	since        time.Time // the start of the reported outage; zero if there is none
	wasConnected bool
}

// Observe returns the change to report for the connection error why, if any. Passing nil marks the end of
// the outage, and always yields a change.
func (o *OutageLimiter) Observe(why error) (c Change, ok bool) {
	ok = o.ShouldReport(why)

	o.mu.Lock()
	defer o.mu.Unlock()
	o.wasConnected = o.wasConnected || why == nil
	switch {
	case why == nil && o.since.IsZero():
		return Change{State: Connected}, true
	case why == nil:
		c, o.since = Change{State: Connected, Outage: time.Since(o.since)}, time.Time{}
		return c, true
	case o.since.IsZero():
		o.since = time.Now()
		if outage, known := errors.AsType[*OutageError](why); known {
			o.since = outage.Since
		}
	}
	return Change{State: NoServer, Why: why, First: !o.wasConnected}, ok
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
