package config

import (
	"time"

	"github.com/zooctl/zooctl/internal/text/duration"
)

// ParseDuration is like time.ParseDuration, but also accepts a leading number of days: "7d", "1d12h", "0.5d".
// A number without a unit means seconds, as in sleep, timeout and flock. Negative durations are rejected.
func ParseDuration(s string) (time.Duration, error) { return duration.Parse(s) }
