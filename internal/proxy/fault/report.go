package fault

import "fmt"

// Report summarizes the faults that were injected.
type Report struct {
	Tallies []Tally // one per rule that has not been removed
	Total   int64
	Recent  []Fault // most recent faults, oldest first
}

// Tally counts how often a rule matched and fired.
type Tally struct {
	Rule           *Rule
	Matched, Fired int64

	// Refused counts the firings on writes that the server rejected. They are included in Fired, but do not use up a
	// "once" rule.
	Refused int64
}

// HasFired reports whether the rule has fired, ignoring the rejected writes counted in Refused. If it has not
// fired, the fault has not been tested.
func (t Tally) HasFired() bool { return t.Fired > t.Refused }

// String describes the counters in a phrase to print after the rule, such as "matched no request".
func (t Tally) String() string {
	switch {
	case t.Matched == 0:
		return "matched no request"
	case t.Fired == 0:
		return fmt.Sprintf("disturbed none of %d matching requests", t.Matched)
	case !t.HasFired():
		return fmt.Sprintf("disturbed 1 of %d matching requests, but the server had refused that write", t.Matched)
	case t.Refused > 0:
		return fmt.Sprintf("disturbed 1 of %d matching requests, and before it a write that the server had refused", t.Matched)
	}
	return fmt.Sprintf("disturbed %d of %d matching requests", t.Fired, t.Matched)
}
