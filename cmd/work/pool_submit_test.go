package work

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/recipes/pool"
)

func TestReadJSONTasksDoesNotLeakFieldsOfOneTaskIntoOthers(t *testing.T) {
	t.Parallel()
	s := submission{Task: pool.Task{Tags: []string{"gpu"}, After: []string{"x"}}}
	tasks, err := s.readJSONTasks(strings.NewReader(`{} {"tags":["cpu"],"after":["y"]} {}`))
	require.NoError(t, err)
	got := ""
	for _, task := range tasks {
		got += fmt.Sprint(task.Tags, task.After, ",")
	}
	assert.Equal(t, "[gpu] [x],[cpu] [y],[gpu] [x],", got, "tags and dependencies of the three tasks")
}
