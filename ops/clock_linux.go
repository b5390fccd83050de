package ops

import "golang.org/x/sys/unix"

// clock includes the time when the machine sleeps, unlike Go's monotonic clock.
const clock = unix.CLOCK_BOOTTIME
