package recipelayout_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

// A job's history is limited both in its number of entries and in its size in bytes.
func TestJobHistoryDropsOldestEntriesWhenFull(t *testing.T) {
	t.Parallel()
	var h recipelayout.History
	for _, fence := range []int64{1, 2, 3, 4, 3} {
		h = h.WithRun(recipelayout.PastRun{Fence: fence}, 3)
	}
	require.Len(t, h.Runs, 3, "history limited to three runs: Runs")
	assert.Equal(t, int64(2), h.Runs[0].Fence, "history limited to three runs: Fence")
	assert.Equal(t, int64(4), h.Runs[2].Fence, "history limited to three runs: Fence")

	for fence := range int64(300) {
		h = h.WithRun(recipelayout.PastRun{Fence: fence, Node: strings.Repeat("n", 5000)}, 1000)
	}
	data, _ := json.Marshal(h)
	require.LessOrEqual(t, len(data), 600<<10, "history after 300 large runs")
	assert.Equal(t, int64(299), h.Runs[len(h.Runs)-1].Fence, "history after 300 large runs: Fence")
}
