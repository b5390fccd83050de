package job

import (
	"math/rand/v2"
	"time"
)

// Pauses are the pauses between the tries of one piece of work.
type Pauses struct {
	First   time.Duration // each further pause is twice as long
	Longest time.Duration // unless First is longer
}

// After returns the pause after the nth try. It is up to a quarter shorter at random, so that work that has
// failed together is not tried again together.
func (p Pauses) After(n int) time.Duration {
	d := p.First
	for ; n > 1 && d < p.Longest; n-- {
		d *= 2
	}
	d = min(d, max(p.Longest, p.First))
	return d - rand.N(d/4+1)
}
