package probe

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// runSchedule runs s for a minute, and returns the times of the extra failures, other failures and passes.
func runSchedule(t *testing.T, s *Schedule, passes func(age time.Duration) bool) (extra, failed, passed []time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	began := time.Now()
	check := func(context.Context) error {
		if passes(time.Since(began)) {
			return nil
		}
		return errRefused
	}

	s.Run(ctx, check, func(r Result) {
		age := r.Began.Sub(began)
		switch {
		case r.IsExtra:
			extra = append(extra, age)
		case r.Err != nil:
			failed = append(failed, age)
		default:
			passed = append(passed, age)
		}
	})
	return extra, failed, passed
}

func TestScheduleCountsOneFailurePerIntervalBeforeTheFirstPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		extra, failed, _ := runSchedule(t, NewSchedule(0), func(time.Duration) bool { return false })

		assert.InDelta(t, 59, len(extra)+len(failed), 1, "checks in a minute")
		require.GreaterOrEqual(t, len(failed), 5, "failures that count")
		for i, age := range failed {
			assert.Equal(t, time.Duration(i+1)*DefaultInterval, age.Truncate(time.Second), "time of failure %d", i+1)
		}
	})
}

func TestScheduleKeepsAnIntervalBelowASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		extra, failed, _ := runSchedule(t, NewSchedule(100*time.Millisecond), func(time.Duration) bool { return false })

		assert.Empty(t, extra, "extra failures")
		assert.InDelta(t, 599, len(failed), 1, "checks in a minute")
	})
}

func TestScheduleSeesAShortHealthyPhaseAndThenFollowsTheInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		passes := func(age time.Duration) bool { return age >= 2*time.Second && age < 4*time.Second }
		extra, failed, passed := runSchedule(t, NewSchedule(0), passes)

		assert.Len(t, extra, 1, "extra failures")
		require.Len(t, passed, 1, "passes")
		require.Len(t, failed, 5, "failures that count")
		assert.GreaterOrEqual(t, failed[0]-passed[0], DefaultInterval, "time from the pass to the next check")
		assert.Equal(t, DefaultInterval, failed[1]-failed[0], "time between two failures")
	})
}

func TestScheduleRestartsAtTheLatestRequestedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSchedule(time.Hour)
		time.AfterFunc(5*time.Second, func() {
			s.RestartAt(time.Now().Add(time.Second))
			s.RestartAt(time.Now().Add(5 * time.Second))
		})

		passes := func(age time.Duration) bool { return age < 5*time.Second || age >= 12*time.Second }
		extra, failed, passed := runSchedule(t, s, passes)

		assert.Equal(t, []time.Duration{10 * time.Second}, failed, "failures that count")
		assert.Equal(t, []time.Duration{11 * time.Second}, extra, "extra failures")
		require.Len(t, passed, 2, "passes")
		assert.Equal(t, 12*time.Second, passed[1], "time of the pass after the restart")
	})
}
