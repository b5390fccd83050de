package work

import (
	"testing"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// A failed attempt to read the pool's status must not count as a sample. Recreating the pool must reset the rate.
func TestTaskCompletionRateIsComputedFromSuccessiveSamples(t *testing.T) {
	var meter rateMeter
	for second, c := range []struct {
		name string
		ends int64
		err  error
		want float64
	}{
		{"first read", 1000, nil, 0},
		{"outage", 0, ops.ErrConnLost, 0},
		{"after the outage", 1010, nil, 5},
		{"recreated pool", 2, nil, 0},
		{"next read", 5, nil, 3},
	} {
		if got := meter.sample(time.Unix(int64(second), 0), pool.Status{Ends: c.ends}, c.err).Rate; got != c.want {
			t.Errorf("%s: rate = %v, want %v", c.name, got, c.want)
		}
	}
}
