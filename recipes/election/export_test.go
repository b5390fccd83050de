package election

import "time"

// SetAckTimeout sets how long Resign waits for the election's leader to acknowledge a request to step down. The
// returned function restores the previous timeout.
func SetAckTimeout(d time.Duration) (restore func()) {
	was := ackTimeout
	ackTimeout = d
	return func() { ackTimeout = was }
}
