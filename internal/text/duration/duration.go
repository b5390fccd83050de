// Package duration reads durations as users write them in flags, contexts and the rules of faults.
package duration

import (
	"errors"
	"math"
	"strings"
	"time"
)

var errDuration = errors.New("not a duration such as 10 (seconds), 1.5s, 300ms, 2m or 7d")

// Parse reads a duration in the form of time.ParseDuration, which may
// begin with a number of days: "7d", "1d12h", "0.5d". A number without a unit is one of seconds, as
// for sleep, timeout and flock. A duration is never negative.
func Parse(s string) (time.Duration, error) {
	if strings.Trim(s, "0123456789.") == "" {
		s += "s"
	}
	var sum time.Duration
	if days, rest, ok := strings.Cut(s, "d"); ok {
		// time.ParseDuration has no days: parse the number as hours, and multiply by 24.
		d, err := time.ParseDuration(days + "h")
		if err != nil || strings.Trim(days, "0123456789.") != "" || d > math.MaxInt64/24 {
			return 0, errDuration
		}
		sum, s = 24*d, rest
		if s == "" {
			s = "0"
		}
	}
	d, err := time.ParseDuration(s)
	if err != nil || d < 0 || sum < 0 || d > math.MaxInt64-sum {
		return 0, errDuration
	}
	return sum + d, nil
}
