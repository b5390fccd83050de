package pool

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// viewWithBacklog returns the scheduling state of a pool with 4n waiting tasks and one worker that can run two tasks
// at once. Only the n tasks with the lowest priority can run. The others require a tag that the worker lacks, are
// delayed, or depend on an unfinished task.
func viewWithBacklog(n int) (*view, *workerState) {
	v := newView(pool{})
	m := &workerState{name: "w.1", profile: workerProfile{Slots: 2}, assigned: map[string]bool{}}
	v.workers[m.name] = m

	for i := range n {
		for _, e := range []*taskEntry{
			{id: fmt.Sprint("tagged", i), desc: descriptor{Tags: []string{"gpu"}}},
			{id: fmt.Sprint("paused", i), readyAt: time.Now().Add(time.Hour)},
			{id: fmt.Sprint("chained", i), desc: descriptor{After: []string{fmt.Sprint("chained", i+1)}}},
			{id: fmt.Sprint("runnable", i), desc: descriptor{Priority: 1}},
		} {
			e.desc.Since, e.desc.Tries = int64(i), DefaultTries
			v.backlog.byID[e.id] = e
		}
	}

	v.backlog.byID[fmt.Sprint("chained", n-1)].desc.After = []string{"runnable1"}
	v.backlog.reindex()
	return v, m
}

func TestDispatcherDoesNotScanEveryBlockedTaskToFindRunnableOnes(t *testing.T) {
	t.Parallel()
	v, _ := viewWithBacklog(1000)

	var examined []string
	v.backlog.removeRunnable(3, func(e *taskEntry) bool {
		examined = append(examined, e.id)
		v.chooseWorker(e)
		return e.chosenWorker != nil
	})

	if want := []string{"tagged0", "runnable0", "runnable1", "runnable2"}; !slices.Equal(examined, want) {
		t.Errorf("examined %v, want %v", examined, want)
	}
	assert.Equal(t, []string{"runnable1"}, sortedKeys(v.backlog.maybeFinished), "dependencies to check in the next round (only the assigned task can have finished)")
}

// BenchmarkRound measures the CPU time needed to assign one task to a worker, excluding server requests.
func BenchmarkRound(b *testing.B) {
	for _, waiting := range []int{3000, 100_000} {
		b.Run(fmt.Sprint(waiting), func(b *testing.B) {
			v, m := viewWithBacklog(waiting / 4)
			for b.Loop() {
				if _, err := v.dropFinishedDependencies(b.Context()); err != nil {
					b.Fatal(err)
				}
				e := v.planAssignments(1)[0]
				v.nextWakeup()
				clear(m.assigned)
				e.desc.Since += int64(waiting)
				v.backlog.byID[e.id] = e
				v.backlog.index(e, time.Now())
			}
		})
	}
}
