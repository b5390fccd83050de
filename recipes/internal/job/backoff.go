package job

import (
	"math/rand/v2"
	"time"
)

// Backoff computes exponential backoff delays between attempts.
type Backoff struct {
	First   time.Duration // the initial delay, which doubles after each attempt
	Longest time.Duration // the maximum delay, unless First is longer
}

// DelayAfter returns the delay after the nth attempt. Jitter shortens it by up to 25%, so that work that failed
// together is not retried together.
func (b Backoff) DelayAfter(n int) time.Duration {
	d := b.First
	for ; n > 1 && d < b.Longest; n-- {
		d *= 2
	}
	d = min(d, max(b.Longest, b.First))
	return d - rand.N(d/4+1)
}
