package session

import (
	"iter"
	"time"
)

// Deadlines yields each session ID with the time at which the session expires if its client stays silent. The
// order is unspecified.
func (c *Clock) Deadlines() iter.Seq2[int64, time.Time] {
	return func(yield func(int64, time.Time) bool) {
		for id, e := range c.byID {
			if !yield(id, e.deadline) {
				return
			}
		}
	}
}
