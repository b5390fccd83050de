package cli

import (
	"time"

	"github.com/zooctl/zooctl/cmd/config"
)

// Duration is the value of a duration flag: 1.5s, 300ms, 7d.
type Duration time.Duration

// Set parses s.
func (d *Duration) Set(s string) error {
	v, err := config.ParseDuration(s)
	if err == nil {
		*d = Duration(v)
	}
	return err
}

// String writes d, and nothing for a duration that is not set.
func (d *Duration) String() string {
	if *d == 0 {
		return ""
	}
	return time.Duration(*d).String()
}

// Type names the value in help.
func (d *Duration) Type() string { return "duration" }
