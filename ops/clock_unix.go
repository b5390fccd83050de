//go:build unix

package ops

import (
	"time"

	"github.com/zooctl/zooctl/internal/sys/clock"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// MonotonicNow returns the time since a fixed moment that is the same for all processes of this machine. On Linux and
// macOS it includes the time when the machine sleeps.
func MonotonicNow() time.Duration {
	if session.SimulatedNow != nil {
		return session.SimulatedNow()
	}
	return clock.Now()
}
