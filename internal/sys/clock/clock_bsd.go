//go:build unix && !linux

package clock

import (
	"time"

	"golang.org/x/sys/unix"
)

// Now returns the time since a fixed moment. On macOS it includes the time while the machine is suspended. On other
// systems, that depends on the kernel.
func Now() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // every system has this clock
	return time.Duration(t.Nano())
}
