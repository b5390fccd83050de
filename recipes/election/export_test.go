package election

import "time"

// SetAckTimeout sets how long Resign waits for the leader's acknowledgment. The returned function restores the
// previous value.
func SetAckTimeout(d time.Duration) (restore func()) {
	was := ackTimeout
	ackTimeout = d
	return func() { ackTimeout = was }
}
