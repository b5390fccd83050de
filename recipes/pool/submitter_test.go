package pool

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestSubmitterWarnsOnceAboveEachLimit(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 3))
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
		if got := strings.Join(warnings, "\n"); err != nil || !strings.Contains(got, step.want) || (step.want == "" && got != "") {
			t.Errorf("warnings %q, error %v; want %q", got, err, step.want)
		}
	}
	if s.warnOfLimits("/pool", 3, make([]Task, taskCountThreshold-3)); len(warnings) > 0 {
		t.Errorf("at the limit: %q", warnings)
	}
	// The three tasks of the pool count. The first name is taken, so that nothing is submitted.
	many := make([]Task, taskCountThreshold-2)
	many[0].ID = clustertest.Children(t, c, "/pool/tasks")[0]
	for range 2 {
		if _, err := s.Submit(t.Context(), c, "/pool", many); err == nil {
			t.Fatal("a name was used twice")
		}
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], "more than 10000 unfinished tasks") {
		t.Errorf("above the limit: %q", warnings)
	}
}
