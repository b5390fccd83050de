package pool_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// storedDependencies returns the dependencies in the znode of a waiting task, and the version of that znode.
func storedDependencies(t *testing.T, c *ops.Conn, id string) ([]string, int32) {
	t.Helper()
	data, stat, err := c.Get(t.Context(), "/pool/waiting/"+id)
	require.NoError(t, err, "reading the descriptor of %s", id)

	var stored struct{ After []string }
	require.NoError(t, json.Unmarshal(data, &stored), "decoding the descriptor of %s", id)
	return stored.After, stat.Version
}

// submitJoin submits a task "join" that depends on "slow", which needs the tag "late", and on the given tasks.
func submitJoin(t *testing.T, c *ops.Conn, others ...string) {
	t.Helper()
	tasks := []pool.Task{{ID: "slow", Tags: []string{"late"}}}
	for _, id := range others {
		tasks = append(tasks, pool.Task{ID: id})
	}
	submit(t, c, append(tasks, pool.Task{ID: "join", After: append([]string{"slow"}, others...)})...)
}

func TestPrunedSuccessDoesNotKillDependent(t *testing.T) {
	t.Parallel()
	e := clustertest.New(t)
	c := e.Connect()
	submitJoin(t, c, "fast")

	startWorker(t, e.Servers(), pool.WorkerOptions{Name: "first", Do: echo})
	testwait.Until(t, "the success of fast is stored", func() bool {
		after, _ := storedDependencies(t, c, "join")
		return slices.Equal(after, []string{"slow"})
	})
	require.NoError(t, c.Delete(t.Context(), "/pool/done/fast", ops.Any))

	startWorker(t, e.Servers(), pool.WorkerOptions{Name: "late", Tags: []string{"late"}, Do: echo})
	assert.Equal(t, "done", awaitResults(t, c)["join"].State, "state of join")
}

// The many open dependencies make the pause between saves longer than the test.
func TestDispatcherStoresSuccessesWhenItExits(t *testing.T) {
	t.Parallel()
	e := clustertest.New(t)
	c := e.Connect()
	submitJoin(t, c, "fast")
	submit(t, c, pool.Task{ID: "wide", After: slices.Repeat([]string{"slow"}, 20_000)})

	w := startWorker(t, e.Servers(), pool.WorkerOptions{Name: "first", Do: echo})
	must.Get(pool.Wait(t.Context(), c, "/pool", []string{"fast"}, testwait.Timeout))(t)
	require.NoError(t, w.drainAndWait(t))

	after, _ := storedDependencies(t, c, "join")
	assert.Equal(t, []string{"slow"}, after, "stored dependencies after the dispatcher has exited")
}

func TestWideJoinIsNotStoredAfterEachSuccess(t *testing.T) {
	t.Parallel()
	e := clustertest.New(t)
	c := e.Connect()
	var ids []string
	for i := range 100 {
		ids = append(ids, fmt.Sprint("t", i))
	}
	submitJoin(t, c, ids...)

	startWorker(t, e.Servers(), pool.WorkerOptions{Name: "first", Do: echo})
	must.Get(pool.Wait(t.Context(), c, "/pool", ids, testwait.Timeout))(t)

	_, writes := storedDependencies(t, c, "join")
	assert.Less(t, writes, int32(25), "writes of the descriptor for %d successes", len(ids))
}

func TestRemovedFailureKillsDependent(t *testing.T) {
	t.Parallel()
	e := clustertest.New(t)
	c := e.Connect()
	submitJoin(t, c, "bad")

	reject := func(context.Context, pool.Job) pool.Ending { return pool.Ending{Code: 65} }
	w := startWorker(t, e.Servers(), pool.WorkerOptions{Name: "first", Do: reject})
	must.Get(pool.Wait(t.Context(), c, "/pool", []string{"bad"}, testwait.Timeout))(t)
	require.NoError(t, w.drainAndWait(t))
	require.NoError(t, c.Delete(t.Context(), "/pool/dead/bad", ops.Any))

	startWorker(t, e.Servers(), pool.WorkerOptions{Name: "late", Tags: []string{"late"}, Do: echo})
	join := awaitResults(t, c)["join"]
	assert.Equal(t, "dead", join.State, "state of join")
	assert.Equal(t, "it needs bad, whose result has been removed", join.Why, "reason")
}
