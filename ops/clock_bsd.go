//go:build unix && !linux

package ops

import "golang.org/x/sys/unix"

// monotonicClockID selects the clock for MonotonicNow. On macOS this clock keeps running while the machine is
// suspended. On other systems, that depends on the kernel.
const monotonicClockID = unix.CLOCK_MONOTONIC

func readMonotonicClock(t *unix.Timespec) (ok bool) {
	return unix.ClockGettime(monotonicClockID, t) == nil
}
