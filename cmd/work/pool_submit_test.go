package work

import (
	"fmt"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/recipes/pool"
)

func TestListsOfOneJSONTaskDoNotChangeThoseOfOthers(t *testing.T) {
	t.Parallel()
	s := submission{Task: pool.Task{Tags: []string{"gpu"}, After: []string{"x"}}}
	tasks, err := s.readJSONTasks(strings.NewReader(`{} {"tags":["cpu"],"after":["y"]} {}`))
	got := ""
	for _, task := range tasks {
		got += fmt.Sprint(task.Tags, task.After, ",")
	}
	if want := "[gpu] [x],[cpu] [y],[gpu] [x],"; got != want || err != nil {
		t.Errorf("%s, %v, want %s", got, err, want)
	}
}
