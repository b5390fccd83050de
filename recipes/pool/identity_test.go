package pool_test

import (
	"context"
	"errors"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/pool"
)

func TestBatchThatWasRefusedIsNotSubmittedAfterALostReply(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	submit(t, dial(t, s), pool.Task{ID: "used"})
	proxy := wiretest.NewProxy(t, s)
	c := dial(t, proxy.Addr)
	proxy.CutReply(wire.OpMulti)
	if ids, err := pool.Submit(t.Context(), c, "/pool", []pool.Task{{ID: "used"}, {ID: "new"}}); !errors.Is(err, ops.ErrNodeExists) {
		t.Errorf("submitted %v: %v", ids, err)
	}
}

func TestForgetOutlastsALostReplyAndSparesALaterResult(t *testing.T) {
	t.Parallel()
	proxy := wiretest.NewProxy(t, clustertest.Start(t, 1))
	c, ctx := dial(t, proxy.Addr), t.Context()
	cancelled := func() []pool.Result {
		ids := submit(t, c, pool.Task{ID: "job"})
		if err := pool.Cancel(ctx, c, "/pool", ids); err != nil {
			t.Fatal(err)
		}
		return []pool.Result{finish(t, c)["job"]}
	}
	old := cancelled()
	proxy.CutReply(wire.OpMulti)
	if err := pool.Forget(ctx, c, "/pool", old); err != nil {
		t.Fatal(err)
	}
	cancelled()
	if err := pool.Forget(ctx, c, "/pool", old); err != nil || len(finish(t, c)) != 1 {
		t.Errorf("the later result is gone: %v", err)
	}
}

func TestStalledWorkerRunsAResubmittedTaskWithItsNewPayload(t *testing.T) {
	t.Parallel()
	s, ctx := clustertest.Start(t, 1), t.Context()
	c, proxy := dial(t, s), wiretest.NewProxy(t, s)
	started, proceed := make(chan struct{}, 2), make(chan struct{})
	work(t, s, pool.WorkerOptions{Name: "dispatcher", Do: echo})
	work(t, proxy.Addr, pool.WorkerOptions{Name: "stalled", Tags: []string{"t"}, NeverLead: true, Do: func(ctx context.Context, j pool.Job) pool.Ending {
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
	if err := errors.Join(pool.Cancel(ctx, c, "/pool", ids), pool.Forget(ctx, c, "/pool", []pool.Result{{Task: "job", State: "dead"}})); err != nil {
		t.Fatal(err)
	}
	submit(t, c, pool.Task{ID: "job", Payload: []byte("new"), Tags: []string{"t"}})
	clustertest.Until(t, "the worker has the new task", func() bool {
		s, err := pool.Look(ctx, c, "/pool")
		return err == nil && s.Ready == 1
	})
	close(proceed)
	proxy.Release()
	if got := finish(t, c)["job"].Output; string(got) != "new" {
		t.Errorf("the result is that of the payload %q", got)
	}
}

func TestResultWhoseReplyWasLostIsNotRecordedForAResubmittedTask(t *testing.T) {
	t.Parallel()
	s, ctx := clustertest.Start(t, 1), t.Context()
	c, proxy := dial(t, s), wiretest.NewProxy(t, s)
	work(t, s, pool.WorkerOptions{Name: "dispatcher", Do: echo})
	work(t, proxy.Addr, pool.WorkerOptions{Name: "cut", Tags: []string{"t"}, NeverLead: true, Do: func(ctx context.Context, j pool.Job) pool.Ending {
		if string(j.Payload) == "old" {
			proxy.Hold()
		}
		return echo(ctx, j)
	}})
	submit(t, c, pool.Task{ID: "job", Payload: []byte("old"), Tags: []string{"t"}})
	if err := pool.Forget(ctx, c, "/pool", []pool.Result{finish(t, c)["job"]}); err != nil {
		t.Fatal(err)
	}
	submit(t, c, pool.Task{ID: "job", Payload: []byte("new"), Tags: []string{"t"}})
	clustertest.Until(t, "the worker has the new task", func() bool {
		s, err := pool.Look(ctx, c, "/pool")
		return err == nil && s.Ready == 1
	})
	proxy.Sever()
	proxy.Release()
	if got := finish(t, c)["job"].Output; string(got) != "new" {
		t.Errorf("the result is that of the payload %q", got)
	}
}

func TestTaskWithoutAPayloadDiesAndIsNotRevived(t *testing.T) {
	t.Parallel()
	s, ctx := clustertest.Start(t, 1), t.Context()
	c := dial(t, s)
	submit(t, c, pool.Task{ID: "bad"}, pool.Task{ID: "after", After: []string{"bad"}}, pool.Task{ID: "alone"})
	if err := errors.Join(c.Delete(ctx, "/pool/tasks/after", ops.Any), c.Delete(ctx, "/pool/tasks/alone", ops.Any), pool.Cancel(ctx, c, "/pool", []string{"bad"})); err != nil {
		t.Fatal(err)
	}
	work(t, s, pool.WorkerOptions{Do: echo})
	clustertest.Until(t, "all three are dead", func() bool {
		s, err := pool.Look(ctx, c, "/pool")
		return err == nil && s.Dead == 3
	})
	if _, err := pool.Revive(ctx, c, "/pool", []string{"alone"}); !errors.Is(err, recipes.ErrBadData) {
		t.Errorf("a task without a payload is revived: %v", err)
	}
}

func TestUnreadableDependencyIsNotMissing(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	submit(t, c, pool.Task{ID: "secret"})
	unreadable := []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}
	if _, err := c.SetACL(t.Context(), "/pool/tasks/secret", unreadable, ops.Any); err != nil {
		t.Fatal(err)
	}
	if _, err := pool.Submit(t.Context(), c, "/pool", []pool.Task{{ID: "next", After: []string{"secret"}}}); err != nil {
		t.Error(err)
	}
}
