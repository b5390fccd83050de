package session

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// State says whether a loop has a session.
type State int

// The states of a loop.
const (
	Connected State = iota // it has opened a session
	Lost                   // the session has ended, and it opens a new one
	NoServer               // no server opens a session, and it keeps trying
)

// Change is a new state of a loop.
type Change struct {
	State State
	Why   error // nil for Connected
	First bool  // it is about the first session of the loop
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
	// maxReasons limits the reports of new reasons in one outage: a reason may differ each time, for example in a port.
	maxReasons = 5
	// The intervals at which an outage is reported again double from the first to the last.
	firstReminder, lastReminder = 15 * time.Second, time.Hour
)

// Outage paces the reports of a time without a server. The zero value is ready, for several goroutines.
type Outage struct {
	mu         sync.Mutex
	reasons    []string // those that were reported
	reportedAt time.Time
	interval   time.Duration
}

// IsDue reports whether to tell the user why there is no server: for a new reason, and at growing intervals. nil
// ends the outage.
func (o *Outage) IsDue(why error) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case why == nil:
		o.reasons, o.interval = nil, 0
		return false
	case len(o.reasons) < maxReasons && !slices.Contains(o.reasons, why.Error()):
		o.reasons, o.interval = append(o.reasons, why.Error()), max(o.interval, firstReminder)
	case time.Since(o.reportedAt) >= o.interval:
		o.interval = min(2*o.interval, lastReminder)
	default:
		return false
	}
	o.reportedAt = time.Now()
	return true
}
