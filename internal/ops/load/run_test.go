package load

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// A request is due just before a load test ends, but is never sent. The request counts as missed only if the user asked
// for a fixed number of requests per second.
func TestLoadGeneratorCountsOverdueRequestAsMissedOnlyWithTargetRate(t *testing.T) {
	for rate, want := range map[float64]bool{0: false, 100: true} {
		r := run{plan: &Plan{Rate: rate}, end: time.Now()}
		assert.Equal(t, want, r.missed(r.end.Add(-time.Millisecond)), "missed, rate %v", rate)
	}
}

// At these rates, the delay before the second request does not fit in a time.Duration. The load generator must not send
// that request.
func TestDelayBetweenRequestsDoesNotOverflowAtExtremelyLowRate(t *testing.T) {
	for _, rate := range []float64{1e-12, 5e-324} {
		r := run{plan: &Plan{Rate: rate}, began: time.Now(), end: time.Now().Add(time.Hour)}
		r.claimedRequests.Store(1)
		if at, ok := r.awaitNextRequest(t.Context(), nil); ok {
			t.Errorf("rate %v: a second request is scheduled for %v, want none", rate, at)
		}
	}
}
