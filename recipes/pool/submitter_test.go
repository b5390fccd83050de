package pool

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestSubmitWarnsOnlyOnceAboutLargePayloadsOrTooManyTasks(t *testing.T) {
	t.Parallel()

	c := testzk.Dial(t, clustertest.Start(t, 3))
	var warnings []string
	s := Submitter{OnMessage: func(line string) { warnings = append(warnings, line) }}

	for _, step := range []struct {
		tasks []Task
		want  string
	}{
		{[]Task{{Payload: make([]byte, payloadSizeThreshold)}}, ""},
		{[]Task{{Payload: make([]byte, payloadSizeThreshold+1)}}, "a payload of more than 256 kB"},
		{[]Task{{Payload: make([]byte, payloadSizeThreshold+1)}}, ""},
	} {
		warnings = nil
		_, err := s.Submit(t.Context(), c, "/pool", step.tasks)
		assert.NoError(t, err, "Submit")
		if got := strings.Join(warnings, "\n"); step.want == "" {
			assert.Empty(t, got, "warnings")
		} else {
			assert.Contains(t, got, step.want, "warnings")
		}
	}

	s.warnOfLimits("/pool", 3, make([]Task, taskCountThreshold-3))
	assert.Empty(t, warnings, "warnings with exactly the maximum number of tasks")

	// Submit enough tasks to trigger the warning about too many tasks; the pool already has three. The first task
	// reuses an existing ID, so Submit fails after the warning instead of creating thousands of znodes.
	many := make([]Task, taskCountThreshold-2)
	many[0].ID = clustertest.Children(t, c, "/pool/tasks")[0]
	for range 2 {
		_, err := s.Submit(t.Context(), c, "/pool", many)
		require.Error(t, err, "Submit with a duplicate ID")
	}

	require.Len(t, warnings, 1, "warnings above the task limit")
	assert.Contains(t, warnings[0], "more than 10000 unfinished tasks", "warnings above the task limit")
}
