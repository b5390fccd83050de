package probe

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// startupInterval is the longest time between two checks of a job that has not passed one yet.
const startupInterval = time.Second

// Result is the result of one check in a [Schedule].
type Result struct {
	Err   error
	Began time.Time

	// IsExtra marks a failure that only the frequent checks at the start have found. It must not count, or every
	// job that needs a few seconds to start would cause a warning.
	IsExtra bool
}

// Schedule runs the checks of one job. Until a check has passed, it runs one about every second. Otherwise a job
// that hangs within its first interval would never pass, and would count as starting.
type Schedule struct {
	every    time.Duration
	restarts chan time.Time
}

// NewSchedule returns a schedule whose regular interval is every, or [DefaultInterval] if every is not positive.
func NewSchedule(every time.Duration) *Schedule {
	return &Schedule{every: Interval(every), restarts: make(chan time.Time, 1)}
}

// RestartAt makes Run start no check before t, and then treat the job as starting again. It does not block.
// Calls must not overlap.
func (s *Schedule) RestartAt(t time.Time) {
	select {
	case <-s.restarts:
	default:
	}
	s.restarts <- t
}

// Run calls check until ctx is done. Timeouts and calls of report work as in [Repeat].
func (s *Schedule) Run(ctx context.Context, check func(context.Context) error, report func(Result)) {
	frequent := min(s.every, startupInterval)
	hasPassed := false
	due := time.Now().Add(s.every) // when the next failure counts

	// The jitter spreads the checks of jobs that started together.
	timer := time.NewTimer(await.Jitter(frequent))
	defer timer.Stop()

	for ctx.Err() == nil {
		select {
		case <-timer.C:
		case t := <-s.restarts:
			hasPassed = false
			due = t
			timer.Reset(time.Until(t))
			continue
		case <-ctx.Done():
			return
		}

		began := time.Now()
		wasStarting := !hasPassed
		took := runOnce(ctx, check, Timeout(s.every), func(err error) {
			if err == nil {
				hasPassed = true
			}

			late := time.Since(due)
			if late >= 0 {
				due = due.Add(late.Truncate(s.every) + s.every)
			}

			isExtra := !hasPassed && frequent < s.every && late < 0
			report(Result{Err: err, Began: began, IsExtra: isExtra})
		})

		switch {
		case !hasPassed:
			timer.Reset(frequent - took)
		case wasStarting:
			timer.Reset(await.Jitter(s.every) - took)
		default:
			timer.Reset(s.every - took)
		}
	}
}
