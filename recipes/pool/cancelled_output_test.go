package pool_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

// The worker learns of this cancellation only when the servers reject the task's result.
func TestTaskCancelledAsItsCommandExitsKeepsItsOutput(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	storesResult := func(op wire.MultiOp) bool { return op.Create.Path == "/pool/done/task" }

	var cancelled atomic.Bool
	proxy := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if slices.ContainsFunc(r.Ops, storesResult) && !cancelled.Swap(true) {
			assert.NoError(t, pool.Cancel(t.Context(), c, "/pool", []string{"task"}), "Cancel")
		}
		return faultproxy.Fate{}
	}})

	submit(t, c, pool.Task{ID: "task", Payload: []byte("printed")})
	w := startWorker(t, proxy.Addr, pool.WorkerOptions{Do: echo})
	testwait.Until(t, "the task is cancelled", cancelled.Load)
	require.NoError(t, w.drainAndWait(t), "Work")

	r := awaitResults(t, c)["task"]
	assert.Equal(t, "dead", r.State, "state")
	assert.Equal(t, "printed", string(r.Output), "output")
}

func TestCancelledOutputGoesOnlyToItsOwnSubmission(t *testing.T) {
	t.Parallel()

	for _, test := range []struct {
		name     string
		resubmit bool
		want     string
	}{
		{"same submission", false, "first"},
		{"later submission", true, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()

			var started, stopping atomic.Bool
			mayExit, letExit := context.WithCancel(ctx)
			defer letExit()
			slowToExit := func(ctx context.Context, _ pool.Job) pool.Ending {
				started.Store(true)
				<-ctx.Done()
				stopping.Store(true)
				<-mayExit.Done()
				return pool.Ending{Output: []byte("first")}
			}

			submit(t, c, pool.Task{ID: "task"})
			w := startWorker(t, c.Server(), pool.WorkerOptions{Do: slowToExit})
			testwait.Until(t, "the task runs", started.Load)
			require.NoError(t, pool.Cancel(ctx, c, "/pool", []string{"task"}), "Cancel")
			testwait.Until(t, "the worker notices the cancellation", stopping.Load)

			// The second submission goes to the same worker, so only the submission tells the results apart.
			if test.resubmit {
				must.Get(pool.Revive(ctx, c, "/pool", nil))(t)
				testwait.Until(t, "the task is assigned again", func() bool { return must.Get(pool.Look(ctx, c, "/pool"))(t).Ready == 1 })
				require.NoError(t, pool.Cancel(ctx, c, "/pool", []string{"task"}), "second Cancel")
			}

			letExit()
			require.NoError(t, w.drainAndWait(t), "Work")
			assert.Equal(t, test.want, string(awaitResults(t, c)["task"].Output), "output in the result")
		})
	}
}
