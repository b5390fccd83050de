package load

import (
	"testing"
	"time"
)

// The run can end between the moment in which a worker takes a request and the one in which it sends it.
func TestRunWithoutARateMissesNoRequest(t *testing.T) {
	for rate, want := range map[float64]bool{0: false, 100: true} {
		r := run{plan: &Plan{Rate: rate}, end: time.Now()}
		if got := r.missed(r.end.Add(-time.Millisecond)); got != want {
			t.Errorf("rate %v: missed is %v", rate, got)
		}
	}
}

func TestTinyRateSchedulesNoSecondRequest(t *testing.T) {
	for _, rate := range []float64{1e-12, 5e-324} {
		r := run{plan: &Plan{Rate: rate}, began: time.Now(), end: time.Now().Add(time.Hour)}
		r.claimedRequests.Store(1)
		if at, ok := r.awaitNextRequest(t.Context(), nil); ok {
			t.Errorf("rate %v: a request is scheduled for %v", rate, at)
		}
	}
}
