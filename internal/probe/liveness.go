package probe

import (
	"errors"
	"fmt"
)

// FailureLimit is the number of failed checks in a row after which a job is unhealthy.
const FailureLimit = 3

// ErrUnhealthy means that a job was terminated because its checks failed.
var ErrUnhealthy = errors.New("the job is unhealthy")

// ErrStartTooLong means that a job was terminated because it passed no check within its start limit. It matches
// [ErrUnhealthy].
var ErrStartTooLong = fmt.Errorf("%w: it has passed no check", ErrUnhealthy)

// Verdict is a change in what the checks say about a job.
type Verdict int

// The verdicts of [Liveness.Record].
const (
	Unchanged   Verdict = iota
	Started             // the first check has passed
	SlowToStart         // FailureLimit checks have failed, and none has passed
	StartedLate         // like Started, but after SlowToStart
	Unchecked           // FailureLimit checks in a row could not be run
	Unhealthy           // FailureLimit checks in a row have failed, after one had passed
)

// Liveness decides when a job is unhealthy. The zero value describes a job that has just started.
//
// Until a check has passed, the job counts as starting, however long that takes. A fixed limit would terminate a
// slow service, or one with a mistyped check, on every host in turn.
type Liveness struct {
	hasPassed bool
	failures  int // in a row
	notRun    int // checks in a row that had no result
}

// Record takes the result of a check. A result that wraps [ErrNotRun] says nothing about the job, so it neither
// extends nor ends a series of failures.
func (l *Liveness) Record(result error) Verdict {
	if errors.Is(result, ErrNotRun) {
		l.notRun++
		if l.notRun == FailureLimit {
			return Unchecked
		}
		return Unchanged
	}
	l.notRun = 0

	if result == nil {
		return l.recordPass()
	}

	l.failures++
	switch {
	case l.failures != FailureLimit:
		return Unchanged
	case l.hasPassed:
		return Unhealthy
	}
	return SlowToStart
}

func (l *Liveness) recordPass() Verdict {
	before := *l
	*l = Liveness{hasPassed: true}

	switch {
	case before.hasPassed:
		return Unchanged
	case before.failures >= FailureLimit:
		return StartedLate
	}
	return Started
}
