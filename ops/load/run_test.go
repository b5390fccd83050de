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
