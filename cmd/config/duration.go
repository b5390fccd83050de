package config

import (
	"time"

	"github.com/zooctl/zooctl/internal/text/duration"
)

// ParseDuration reads a duration in the form of time.ParseDuration, which may
// begin with a number of days: "7d", "1d12h", "0.5d". A number without a unit is one of seconds, as
// for sleep, timeout and flock. A duration is never negative.
func ParseDuration(s string) (time.Duration, error) { return duration.Parse(s) }
