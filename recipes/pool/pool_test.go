package pool_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
)

func TestPoolCompletesEveryTaskOnce(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c := dial(t, servers)

	var list []pool.Task
	for i := range 250 {
		list = append(list, pool.Task{Payload: fmt.Appendf(nil, "payload %d", i)})
	}
	ids := submit(t, c, list...)
	require.Len(t, ids, len(list), "IDs returned by Submit")
	require.IsNonDecreasing(t, ids, "IDs returned by Submit")

	for i := range 3 {
		startWorker(t, servers, pool.WorkerOptions{Name: fmt.Sprint("w", i), Slots: 2, NeverLead: i == 0, Do: echo})
	}

	results := awaitResults(t, c)
	for i, id := range ids {
		r := results[id]
		require.Equal(t, "done", r.State, "task %v: state", id)
		require.Equal(t, fmt.Sprintf("payload %d", i), string(r.Output), "task %v: output", id)
		require.Equal(t, 1, r.Tries, "task %v: attempts", id)
	}
	assert.Len(t, results, len(ids), "results")
}

// startOrder records the order in which tasks start.
type startOrder struct {
	mu  sync.Mutex
	ids []string
}

func (o *startOrder) do(_ context.Context, job pool.Job) pool.Ending {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ids = append(o.ids, job.Task)
	return pool.Ending{}
}

func TestTasksStartInPriorityAndDependencyOrder(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "last", After: []string{"b", "c"}, Priority: 0}, pool.Task{ID: "c", Priority: 5, After: []string{"b"}}, pool.Task{ID: "b", Priority: 9})
	submit(t, c, pool.Task{ID: "first", Priority: 1})
	submit(t, c, pool.Task{ID: "d", Priority: 9, After: []string{"last"}})

	var j startOrder
	startWorker(t, servers, pool.WorkerOptions{Do: j.do})
	awaitResults(t, c)

	assert.Equal(t, []string{"first", "b", "c", "last", "d"}, j.ids, "order in which the tasks started")
}

func TestSubmitRejectsInvalidTasks(t *testing.T) {
	t.Parallel()

	c := dial(t, clustertest.Start(t, 3))
	submit(t, c, pool.Task{ID: "there"})

	for i, test := range []struct {
		list []pool.Task
		want error
		text string
	}{
		{[]pool.Task{{ID: "a", After: []string{"b"}}, {ID: "b", After: []string{"c"}}, {ID: "c", After: []string{"b"}}}, recipes.ErrBadData, "dependency cycle: b needs c needs b"},
		{[]pool.Task{{ID: "a", After: []string{"a"}}}, recipes.ErrBadData, `task "a" cannot depend on itself`},
		{[]pool.Task{{ID: "a", After: []string{"nobody"}}}, ops.ErrNoNode, `there is no task "nobody" to wait for`},
		{[]pool.Task{{ID: "there"}}, ops.ErrNodeExists, `task "there" has already been submitted`},
		{[]pool.Task{{ID: "a"}, {ID: "a"}}, recipes.ErrBadData, "duplicate task name a"},
		{[]pool.Task{{ID: "a/b"}}, recipes.ErrBadData, `invalid task name "a/b": must be a valid znode name without a slash`},
		{[]pool.Task{{Priority: 1000}}, recipes.ErrBadData, "invalid priority 1000: must be between 0 and 999"},
		{[]pool.Task{{Payload: make([]byte, pool.MaxPayload+1)}}, ops.ErrTooLarge, ""},
	} {
		ids, err := pool.Submit(t.Context(), c, "/pool", test.list)
		assert.ErrorIs(t, err, test.want, "case %d: Submit", i)
		if test.text != "" {
			assert.EqualError(t, err, test.text, "case %d: Submit", i)
		}
		assert.Empty(t, ids, "case %d: submitted IDs", i)
	}
}

// A task that exits with code 65 fails permanently. Exit code 75 causes a retry that does not count toward the retry
// limit. Any other failure uses up one attempt. When a task fails permanently, so do the tasks that depend on it.
func TestExitCodeDeterminesWhetherTaskIsRetried(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "bad", Tries: 2, Payload: []byte("x")}, pool.Task{ID: "hopeless"}, pool.Task{ID: "later"}, pool.Task{ID: "after", After: []string{"bad"}})

	var mu sync.Mutex
	tries, repaired := make(map[string]int), false
	startWorker(t, servers, pool.WorkerOptions{Do: func(_ context.Context, j pool.Job) pool.Ending {
		mu.Lock()
		defer mu.Unlock()
		tries[j.Task]++
		switch {
		case repaired:
			return pool.Ending{Output: j.Payload}
		case j.Task == "bad":
			return pool.Ending{Code: 3, Output: []byte("oh")}
		case j.Task == "hopeless":
			return pool.Ending{Code: 65, Why: "no such thing"}
		case j.Task == "later" && tries["later"] < 3:
			return pool.Ending{Code: 75}
		}
		return pool.Ending{}
	}})

	results := awaitResults(t, c)
	for id, want := range map[string]string{
		"bad": "dead 3 2 exit code 3 oh", "hopeless": "dead 65 1 no such thing ", "later": "done 0 1  ", "after": "dead 0 0 it needs bad, which is dead ",
	} {
		r := results[id]
		assert.Equal(t, want+"\n", fmt.Sprintln(r.State, r.Code, r.Tries, r.Why, string(r.Output)), "state, exit code, attempts, reason and output of task %v", id)
	}

	mu.Lock()
	assert.Equal(t, 2, tries["bad"], "runs of the failing task")
	assert.Equal(t, 3, tries["later"], "runs of the postponed task")
	assert.Zero(t, tries["after"], "runs of the dependent task")
	repaired = true
	mu.Unlock()

	ids, err := pool.Revive(t.Context(), c, "/pool", nil)
	require.NoError(t, err, "Revive")
	require.Len(t, ids, 3, "revived tasks")

	results = awaitResults(t, c)
	r := results["bad"]
	assert.Equal(t, "done", r.State, "after Revive: state")
	assert.Equal(t, "x", string(r.Output), "after Revive: output")
	assert.Equal(t, "done", results["after"].State, "after Revive: state of the dependent task")
}

func TestTaskThatCrashesWorkersEventuallyFails(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "killer", Tries: 3}, pool.Task{ID: "innocent"})

	for range 4 {
		var h *localWorker
		ready := make(chan struct{})
		h = startWorker(t, servers, pool.WorkerOptions{Do: func(ctx context.Context, j pool.Job) pool.Ending {
			<-ready
			if j.Task == "killer" {
				_ = h.conn.Close() // the dispatcher considers the worker dead
				<-ctx.Done()
			}
			return pool.Ending{}
		}})
		close(ready)
	}

	results := awaitResults(t, c)
	r := results["killer"]
	assert.Equal(t, "dead", r.State, "task that crashes its workers: state")
	assert.Equal(t, 3, r.Tries, "task that crashes its workers: attempts")
	r = results["innocent"]
	assert.Equal(t, "done", r.State, "state of the other task")
}

func TestCancelStopsRunningAndWaitingTasks(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "runs"}, pool.Task{ID: "waits", Tags: []string{"nobody"}})

	started, canceled := make(chan struct{}), make(chan struct{})
	startWorker(t, servers, pool.WorkerOptions{Do: func(ctx context.Context, _ pool.Job) pool.Ending {
		close(started)
		<-ctx.Done()
		close(canceled)
		return pool.Ending{}
	}})
	<-started

	require.NoError(t, pool.Cancel(t.Context(), c, "/pool", []string{"runs", "waits"}))
	<-canceled

	assert.ErrorIs(t, pool.Cancel(t.Context(), c, "/pool", []string{"runs"}), ops.ErrNoNode, "second Cancel")
	for id, r := range awaitResults(t, c) {
		assert.Equal(t, "dead", r.State, "task %v: state", id)
		assert.Equal(t, "cancelled", r.Why, "task %v: failure reason", id)
	}
}

func TestDeletingTaskResultsSucceedsIfSomeAreAlreadyDeleted(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	require.NoError(t, pool.Cancel(t.Context(), c, "/pool", submit(t, c, pool.Task{ID: "a"}, pool.Task{ID: "b"})))
	r := awaitResults(t, c)
	for _, list := range [][]pool.Result{{r["a"]}, {r["a"], r["b"]}} {
		must.Get(pool.Forget(t.Context(), c, "/pool", list))(t)
	}
	assert.Empty(t, awaitResults(t, c), "results after Forget")
}

func TestSubmitSplitsBatchThatExceedsRequestLimit(t *testing.T) {
	t.Parallel()
	tasks := slices.Repeat([]pool.Task{{Tags: []string{strings.Repeat("x", 15_000)}}}, 100)
	assert.Len(t, submit(t, dial(t, clustertest.Start(t, 3)), tasks...), len(tasks), "IDs returned by Submit")
}

// A failed worker must not return its started tasks as if they had never run, or a task could run forever.
func TestAttemptCountsIfItsWorkerFails(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := dial(t, servers)
	submit(t, c, pool.Task{ID: "once", Tries: 1})

	closed := wire.WorldACL()
	closed[0].Perms &^= wire.PermCreate
	_, err := c.SetACL(t.Context(), "/pool/done", closed, ops.Any)
	require.NoError(t, err)
	var started startOrder
	err = pool.Work(t.Context(), c, "/pool", pool.WorkerOptions{Do: started.do})
	require.ErrorIs(t, err, ops.ErrNoAuth, "Work without the permission to store a result")

	_, err = c.SetACL(t.Context(), "/pool/done", wire.WorldACL(), ops.Any)
	require.NoError(t, err)
	startWorker(t, servers, pool.WorkerOptions{Do: started.do})
	assert.Equal(t, "dead", awaitResults(t, c)["once"].State, "state of the task")
	assert.Equal(t, []string{"once"}, started.ids, "started tasks")
}
