package waitreason

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/recipes/pool"
)

func TestBacklogExplainsWhyATaskCannotStart(t *testing.T) {
	b := newBacklog([]pool.Line{{Task: "extract", State: "running"}}, []pool.WorkerStatus{
		{Slots: 1, Running: 1, Tags: []string{"gpu"}}, {Slots: 1, Tags: []string{"big"}}, {Slots: 1, Tags: []string{"old"}, Drain: true},
	})
	for want, task := range map[string]pool.Line{
		"needs tags gpu,big":         {Tags: []string{"gpu", "big"}},
		"needs tags old":             {Tags: []string{"old"}},
		"needs a free slot":          {Tags: []string{"gpu"}},
		"runs after extract":         {After: []string{"finished", "extract"}},
		"awaits a retry":             {Failed: 1},
		"is postponed or unassigned": {},
	} {
		task.State = "waiting"
		got, _ := b.Why(task)
		assert.Equal(t, want, got, "Why(%+v)", task)
	}
}

func TestProgressBarMarksDeadTasks(t *testing.T) {
	for want, n := range map[string]taskCounts{
		"[               ] 0 of 0 finished":             {},
		"[============   ] 24 of 30 finished":           {finished: 24, total: 30},
		"[xxxxxxxxxxxx   ] 24 of 30 finished, 24 dead":  {dead: 24, finished: 24, total: 30},
		"[x              ] 1 of 1000 finished, 1 dead":  {dead: 1, finished: 1, total: 1000},
		"[==============x] 100 of 100 finished, 1 dead": {dead: 1, finished: 100, total: 100},
	} {
		assert.Equal(t, want, n.String(), "%#v", n)
	}
}

func TestTimeLeftCountsOnlyTasksThatFinishDuringTheWait(t *testing.T) {
	var p pace
	for _, s := range []struct {
		second   int64
		finished int
		want     time.Duration
	}{
		{0, 90, 0},
		{4, 92, 16 * time.Second},
		{5, 92, 15 * time.Second},
		{60, 92, 0}, // overdue
		{61, 0, 0},  // the results were deleted
		{62, 50, time.Second},
	} {
		assert.Equal(t, s.want, p.timeLeft(time.Unix(s.second, 0), s.finished, 100), "time left after %d s with %d of 100 tasks", s.second, s.finished)
	}
}
