package await

import (
	"math/rand/v2"
	"time"
)

// The shortest and the longest pause, before jitter.
const (
	FirstPause = 20 * time.Millisecond
	LastPause  = 400 * time.Millisecond
)

// resetAfter is the time without a failure after which pauses start at FirstPause again.
const resetAfter = 10 * time.Second

// Backoff yields the pauses between the repetitions of a failed request. They double from FirstPause to LastPause.
// The zero value is ready.
type Backoff struct {
	last time.Duration
	at   time.Time
}

// Next returns the pause after another failure.
func (p *Backoff) Next() time.Duration {
	if time.Since(p.at) > resetAfter {
		p.last = 0
	}
	p.last = min(max(2*p.last, FirstPause), LastPause)
	p.at = time.Now()
	return Jitter(p.last)
}

// Jitter lengthens d by up to a quarter, so that clients that have failed together do not return together.
func Jitter(d time.Duration) time.Duration { return d + rand.N(d/4+1) }
