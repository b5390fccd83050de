package await

import (
	"math/rand/v2"
	"time"
)

// Bounds of the backoff delay, before jitter.
const (
	MinBackoff = 20 * time.Millisecond
	MaxBackoff = 400 * time.Millisecond
)

// resetAfter is the time without a failure after which the delay returns to MinBackoff.
const resetAfter = 10 * time.Second

// Backoff computes exponential retry delays, doubling from MinBackoff to MaxBackoff. The zero value is ready
// to use.
type Backoff struct {
	lastDelay   time.Duration
	lastFailure time.Time
}

// Next returns the delay before the next retry.
func (b *Backoff) Next() time.Duration {
	if time.Since(b.lastFailure) > resetAfter {
		b.lastDelay = 0
	}
	b.lastDelay = min(max(2*b.lastDelay, MinBackoff), MaxBackoff)
	b.lastFailure = time.Now()
	return Jitter(b.lastDelay)
}

// Jitter adds a random 0 to 25% to d, so that clients that failed together do not all retry together.
func Jitter(d time.Duration) time.Duration { return d + rand.N(d/4+1) }
