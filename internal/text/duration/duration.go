// Package duration parses the durations that users write in flags, configuration and fault rules.
package duration

import (
	"errors"
	"math"
	"strings"
	"time"
)

var errDuration = errors.New("not a duration such as 10 (seconds), 1.5s, 300ms, 2m or 7d")

// Parse is like time.ParseDuration, but also accepts a leading number of days: "7d", "1d12h", "0.5d". A bare
// number means seconds, as for sleep, timeout and flock. Negative durations are rejected.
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
