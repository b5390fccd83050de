package ops

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// monotonicClockID selects the clock for MonotonicNow. Unlike Go's monotonic clock, it keeps running while
// the machine is suspended, as the session timeout on the servers does.
const monotonicClockID = unix.CLOCK_BOOTTIME

// readMonotonicClock bypasses Go's scheduler, because the call never blocks. On a busy machine, the scheduler would
// start a thread for each caller, and that is fatal at the process limit.
func readMonotonicClock(t *unix.Timespec) (ok bool) {
	_, _, errno := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, monotonicClockID, uintptr(unsafe.Pointer(t)), 0) //nolint:gosec // as package unix does
	return errno == 0
}
