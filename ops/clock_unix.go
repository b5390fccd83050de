//go:build unix

package ops

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/zk/session"
)

// MonotonicNow returns the time since a fixed moment that is the same for all processes of this machine. On Linux and
// macOS it includes the time when the machine sleeps.
func MonotonicNow() time.Duration {
	if session.SimulatedNow != nil {
		return session.SimulatedNow()
	}
	var t unix.Timespec
	if !readMonotonicClock(&t) {
		return time.Since(processStart)
	}
	return time.Duration(t.Nano())
}

var processStart = time.Now()
