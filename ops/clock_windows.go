package ops

import "time"

// MonotonicNow returns the time since this program was started.
func MonotonicNow() time.Duration { return time.Since(processStart) }

var processStart = time.Now()
