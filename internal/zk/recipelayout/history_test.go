package recipelayout_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

func TestHistoryKeepsTheLastRunsAndStaysSmall(t *testing.T) {
	t.Parallel()
	var h recipelayout.History
	for _, fence := range []int64{1, 2, 3, 4, 3} {
		h = h.WithRun(recipelayout.PastRun{Fence: fence}, 3)
	}
	if len(h.Runs) != 3 || h.Runs[0].Fence != 2 || h.Runs[2].Fence != 4 {
		t.Errorf("%+v", h)
	}
	for fence := range int64(300) {
		h = h.WithRun(recipelayout.PastRun{Fence: fence, Node: strings.Repeat("n", 5000)}, 1000)
	}
	if data, _ := json.Marshal(h); len(data) > 600<<10 || h.Runs[len(h.Runs)-1].Fence != 299 {
		t.Errorf("%d runs have %d bytes", len(h.Runs), len(data))
	}
}
