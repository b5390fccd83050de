package pool_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

func numberedTasks(prefix string, n, tries int) []pool.Task {
	list := make([]pool.Task, n)
	for i := range list {
		list[i] = pool.Task{ID: fmt.Sprint(prefix, i), Tries: tries}
	}
	return list
}

// The failing worker must not use up the limited number of attempts that each task has.
func TestTasksSucceedOnHealthyWorkerIfAnotherWorkerAlwaysFails(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c := dial(t, servers)

	var repaired atomic.Bool
	startWorker(t, servers, pool.WorkerOptions{Name: "broken", Do: func(context.Context, pool.Job) pool.Ending {
		if repaired.Load() {
			return pool.Ending{}
		}
		return pool.Ending{Code: 1}
	}})
	startWorker(t, servers, pool.WorkerOptions{Name: "healthy", Do: func(context.Context, pool.Job) pool.Ending {
		time.Sleep(20 * time.Millisecond) // slow down the healthy worker, so that the broken worker looks less busy and is assigned tasks
		return pool.Ending{}
	}})

	states := func() map[string]bool {
		s, _ := pool.Look(t.Context(), c, "/pool") // ignore the error, because Look fails until a worker has created the pool
		failing := map[string]bool{}
		for _, w := range s.Workers {
			failing[w.Name] = w.Failing
		}
		return failing
	}
	testwait.Until(t, "both workers have joined", func() bool { return len(states()) == 2 })

	submit(t, c, numberedTasks("a", 20, 2)...)
	for id, r := range awaitResults(t, c) {
		assert.Equal(t, "done", r.State, "state of task %v (result %+v)", id, r)
	}
	testwait.Until(t, "only the broken worker is marked as failing", func() bool { s := states(); return s["broken"] && !s["healthy"] })

	submit(t, c, numberedTasks("b", 10, 1)...)
	for id, r := range awaitResults(t, c) {
		assert.Equal(t, "done", r.State, "the only attempt of task %v must go to the healthy worker (result %+v)", id, r)
	}

	repaired.Store(true)
	round := 0
	testwait.Until(t, "the repaired worker is marked as healthy", func() bool {
		round++
		submit(t, c, numberedTasks(fmt.Sprint("c", round, "-"), 2, 2)...)
		awaitResults(t, c)
		return !states()["broken"]
	})
}

// The failure is the worker's fault, so it must not count toward the task's retry limit.
func TestTaskIsRetriedIfWorkerCannotStartItsProgram(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c := dial(t, servers)
	submit(t, c, numberedTasks("t", 5, 1)...)

	fault := errors.New("no program")
	err := pool.Work(t.Context(), c, "/pool", pool.WorkerOptions{Slots: 2, Do: func(context.Context, pool.Job) pool.Ending {
		return pool.Ending{Code: 127, Err: fault}
	}})
	assert.ErrorIs(t, err, fault, "Work")

	require.NoError(t, pool.Work(t.Context(), c, "/pool", pool.WorkerOptions{UntilEmpty: true, Do: echo}))
	s, err := pool.Look(t.Context(), c, "/pool")
	assert.NoError(t, err, "Look")
	assert.Equal(t, 5, s.Done, "completed tasks (status %+v)", s)
}

func TestWorkerWarnsOfEachDeadTask(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "bad", Tries: 1}, pool.Task{ID: "child", After: []string{"bad"}}, pool.Task{ID: "empty"})
	require.NoError(t, c.Delete(t.Context(), "/pool/tasks/empty", ops.Any), "deleting a payload")

	warnings := make(chan string, 10)
	startWorker(t, servers, pool.WorkerOptions{
		Do:        func(context.Context, pool.Job) pool.Ending { return pool.Ending{Code: 1} },
		OnWarning: func(line string) { warnings <- line },
	})

	testwait.Until(t, "the worker has warned three times", func() bool { return len(warnings) == 3 })
	assert.ElementsMatch(t, []string{
		"task bad is dead after 1 tries: exit code 1",
		"task child is dead after 0 tries: it needs bad, which is dead",
		"task empty is dead: its payload was deleted",
	}, []string{<-warnings, <-warnings, <-warnings}, "warnings")
}
