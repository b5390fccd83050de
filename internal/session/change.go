package session

import (
	"errors"
	"fmt"
	"slices"
	"sync"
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

// maxReasons limits the reports of one outage: a reason may differ each time, for example in a port.
const maxReasons = 5

// outage has the reasons that were reported since the last session.
type outage struct {
	mu      sync.Mutex
	reasons []string
}

func (o *outage) isNewReason(why error) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.reasons) == maxReasons || slices.Contains(o.reasons, why.Error()) {
		return false
	}
	o.reasons = append(o.reasons, why.Error())
	return true
}

func (o *outage) end() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.reasons = nil
}
