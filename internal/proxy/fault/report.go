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
}

// HasFired reports whether the rule has fired. If it has not, the fault has not been tested.
func (t Tally) HasFired() bool { return t.Fired > 0 }

// String describes the counters in a phrase to print after the rule, such as "matched no request".
func (t Tally) String() string {
	switch {
	case t.Matched == 0:
		return "matched no request"
	case t.Fired == 0 && t.Rule.once && t.Rule.Action == LoseReply:
		return fmt.Sprintf("disturbed none of %d matching requests, because it waits for a write that succeeds", t.Matched)
	case t.Fired == 0:
		return fmt.Sprintf("disturbed none of %d matching requests", t.Matched)
	}
	return fmt.Sprintf("disturbed %d of %d matching requests", t.Fired, t.Matched)
}
