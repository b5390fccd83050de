package pool_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
)

func TestSubmitRejectsDuplicateTaskIDEvenIfServerReplyIsLost(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	submit(t, dial(t, s), pool.Task{ID: "used"})
	proxy := wiretest.NewProxy(t, s)
	c := dial(t, proxy.Addr)

	proxy.CutReply(wire.OpMulti)
	ids, err := pool.Submit(t.Context(), c, "/pool", []pool.Task{{ID: "used"}, {ID: "new"}})
	assert.ErrorIs(t, err, ops.ErrNodeExists, "Submit with a used ID (returned IDs %v)", ids)
}

func TestDeletingOldTaskResultKeepsNewerResultWithSameID(t *testing.T) {
	t.Parallel()

	proxy := wiretest.NewProxy(t, clustertest.Start(t, 1))
	c, ctx := dial(t, proxy.Addr), t.Context()
	cancelled := func() []pool.Result {
		ids := submit(t, c, pool.Task{ID: "job"})
		require.NoError(t, pool.Cancel(ctx, c, "/pool", ids))
		return []pool.Result{awaitResults(t, c)["job"]}
	}

	old := cancelled()
	proxy.CutReply(wire.OpMulti)
	must.Get(pool.Forget(ctx, c, "/pool", old))(t)

	cancelled()
	must.Get(pool.Forget(ctx, c, "/pool", old))(t)
	assert.Len(t, awaitResults(t, c), 1, "results after the old result was deleted again")
}

// While a worker receives no replies from the server, its task is canceled and resubmitted with the same ID but a new
// payload. The stored result must come from the new payload.
func TestWorkerUsesNewPayloadIfTaskIsResubmittedDuringNetworkStall(t *testing.T) {
	t.Parallel()

	s, ctx := clustertest.Start(t, 1), t.Context()
	c, proxy := dial(t, s), wiretest.NewProxy(t, s)

	started, proceed := make(chan struct{}, 2), make(chan struct{})
	startWorker(t, s, pool.WorkerOptions{Name: "dispatcher", Do: echo})
	startWorker(t, proxy.Addr, pool.WorkerOptions{Name: "stalled", Tags: []string{"t"}, NeverLead: true, Do: func(ctx context.Context, j pool.Job) pool.Ending {
		started <- struct{}{}
		select {
		case <-proceed:
		case <-ctx.Done():
		}
		return echo(ctx, j)
	}})

	ids := submit(t, c, pool.Task{ID: "job", Payload: []byte("old"), Tags: []string{"t"}})
	<-started

	proxy.Hold()
	require.NoError(t, pool.Cancel(ctx, c, "/pool", ids))
	must.Get(pool.Forget(ctx, c, "/pool", []pool.Result{{Task: "job", State: "dead"}}))(t)
	submit(t, c, pool.Task{ID: "job", Payload: []byte("new"), Tags: []string{"t"}})
	testwait.Until(t, "the worker has the new task", func() bool {
		s, err := pool.Look(ctx, c, "/pool")
		return err == nil && s.Ready == 1
	})

	close(proceed)
	proxy.Release()
	assert.Equal(t, "new", string(awaitResults(t, c)["job"].Output), "output of the resubmitted task")
}

// A worker stores a task's result but never gets the reply. Before the worker reconnects, a new task is submitted with
// the same ID. The worker must not store the old result for the new task.
func TestResubmittedTaskDoesNotGetResultOfOldTaskWithSameID(t *testing.T) {
	t.Parallel()

	s, ctx := clustertest.Start(t, 1), t.Context()
	c, proxy := dial(t, s), wiretest.NewProxy(t, s)
	startWorker(t, s, pool.WorkerOptions{Name: "dispatcher", Do: echo})

	// Replies are held only once the result is sent, because the worker may have to read an ACL first.
	hold := sync.OnceFunc(proxy.Hold)
	front := faultproxy.New(t, proxy.Addr, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if slices.ContainsFunc(r.Ops, func(op wire.MultiOp) bool { return op.Create.Path == "/pool/done/job" }) {
			hold()
		}
		return faultproxy.Fate{}
	}})
	startWorker(t, front.Addr, pool.WorkerOptions{Name: "cut", Tags: []string{"t"}, NeverLead: true, Do: echo})

	submit(t, c, pool.Task{ID: "job", Payload: []byte("old"), Tags: []string{"t"}})
	must.Get(pool.Forget(ctx, c, "/pool", []pool.Result{awaitResults(t, c)["job"]}))(t)

	submit(t, c, pool.Task{ID: "job", Payload: []byte("new"), Tags: []string{"t"}})
	testwait.Until(t, "the worker has the new task", func() bool {
		s, err := pool.Look(ctx, c, "/pool")
		return err == nil && s.Ready == 1
	})

	proxy.Sever()
	proxy.Release()
	assert.Equal(t, "new", string(awaitResults(t, c)["job"].Output), "output of the resubmitted task")
}

func TestTaskWithDeletedPayloadFailsAndCannotBeRequeued(t *testing.T) {
	t.Parallel()

	s, ctx := clustertest.Start(t, 1), t.Context()
	c := dial(t, s)
	submit(t, c, pool.Task{ID: "bad"}, pool.Task{ID: "after", After: []string{"bad"}}, pool.Task{ID: "alone"})
	require.NoError(t, errors.Join(c.Delete(ctx, "/pool/tasks/after", ops.Any), c.Delete(ctx, "/pool/tasks/alone", ops.Any), pool.Cancel(ctx, c, "/pool", []string{"bad"})))

	startWorker(t, s, pool.WorkerOptions{Do: echo})
	testwait.Until(t, "all three tasks are dead", func() bool {
		s, err := pool.Look(ctx, c, "/pool")
		return err == nil && s.Dead == 3
	})

	_, err := pool.Revive(ctx, c, "/pool", []string{"alone"})
	assert.ErrorIs(t, err, recipes.ErrBadData, "Revive of a task without a payload")
}

func TestSubmitNeedsNoReadPermissionOnPrerequisiteTask(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	submit(t, c, pool.Task{ID: "secret"})
	unreadable := []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}
	_, err := c.SetACL(t.Context(), "/pool/tasks/secret", unreadable, ops.Any)
	require.NoError(t, err, "SetACL")
	_, err = pool.Submit(t.Context(), c, "/pool", []pool.Task{{ID: "next", After: []string{"secret"}}})
	assert.NoError(t, err, "Submit")
}
