package election

import "time"

// SetAnswerTime changes how long a leader may take to answer, and returns what undoes that.
func SetAnswerTime(d time.Duration) (restore func()) {
	was := ackTimeout
	ackTimeout = d
	return func() { ackTimeout = was }
}
