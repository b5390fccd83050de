package ops

import "golang.org/x/sys/unix"

// monotonicClockID selects the clock for MonotonicNow. Unlike Go's monotonic clock, it keeps running while
// the machine is suspended, as the session timeout on the servers does.
const monotonicClockID = unix.CLOCK_BOOTTIME
