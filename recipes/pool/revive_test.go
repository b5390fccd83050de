package pool_test

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

// failFirstRun returns a task handler. If a task has a payload, the handler reports a permanent failure on that
// task's first run. The handler is not safe for concurrent use.
func failFirstRun() func(context.Context, pool.Job) pool.Ending {
	ran := make(map[string]bool)
	return func(_ context.Context, j pool.Job) pool.Ending {
		if len(j.Payload) == 0 || ran[j.Task] {
			return pool.Ending{}
		}
		ran[j.Task] = true
		return pool.Ending{Code: 65}
	}
}

func TestRequeuingFailedTaskRequeuesTasksThatDependOnIt(t *testing.T) {
	t.Parallel()

	e := clustertest.New(t)
	c := e.Connect()
	submit(t, c,
		pool.Task{ID: "a", Payload: []byte("fail")},
		pool.Task{ID: "b", Payload: []byte("fail")},
		pool.Task{ID: "child", After: []string{"a"}},
		pool.Task{ID: "grandchild", After: []string{"child"}},
		pool.Task{ID: "both", After: []string{"a", "b"}},
		pool.Task{ID: "cancelled", After: []string{"a"}},
	)
	require.NoError(t, pool.Cancel(t.Context(), c, "/pool", []string{"cancelled"}))
	startWorker(t, e.Servers(), pool.WorkerOptions{Name: "w", Slots: 1, Do: failFirstRun()})

	for _, want := range [][]string{{"a", "child", "grandchild"}, {"b", "both"}} {
		awaitResults(t, c)
		got, err := pool.Revive(t.Context(), c, "/pool", want[:1])
		require.NoError(t, err, "Revive")
		require.Equal(t, want, got, "revived tasks")
	}

	for id, r := range awaitResults(t, c) {
		assert.Equal(t, id == "cancelled", r.State == "dead", "only the canceled task may stay dead; %v is %v (%v)", id, r.State, r.Why)
	}
}

// The test requeues the prerequisite task as soon as its failure is reported.
func TestDependentTasksFinishAfterPrerequisiteIsRequeued(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := clustertest.New(t)
	c := e.Connect()
	submit(t, c, pool.Task{ID: "a", Payload: []byte("fail")})
	submit(t, c, slices.Repeat([]pool.Task{{After: []string{"a"}}}, 100)...)
	startWorker(t, e.Servers(), pool.WorkerOptions{Name: "w", Slots: 1, Do: failFirstRun()})

	halting := pool.Waiter{Path: "/pool", Halt: true}
	_, err := halting.Wait(t.Context(), c, testwait.Timeout)
	require.NoError(t, err, "Wait")

	_, err = pool.Revive(t.Context(), c, "/pool", []string{"a"})
	require.NoError(t, err, "Revive")
	for id, r := range awaitResults(t, c) {
		require.Equal(t, "done", r.State, "state of task %v (reason %q)", id, r.Why)
	}
}

func TestRequeuedTaskKeepsItsOptions(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	submit(t, c, pool.Task{ID: "a"}, pool.Task{ID: "b", Priority: 2, Tags: []string{"gpu"}, After: []string{"a"}, Tries: 7, Line: true})
	require.NoError(t, pool.Cancel(ctx, c, "/pool", []string{"b"}))
	must.Get(pool.Revive(ctx, c, "/pool", nil))(t)
	got, _, err := c.Get(ctx, "/pool/waiting/b")
	require.NoError(t, err, "Get")
	assert.JSONEq(t, `{"priority":2,"tags":["gpu"],"after":["a"],"tries":7,"line":true}`, string(got), "descriptor after Revive")
}
