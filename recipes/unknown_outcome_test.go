package recipes_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/counter"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
)

// After a lost reply, a client reads to find out whether its write was applied. It must sync first, because it may
// have reconnected to a server that lags. A stale answer would make it repeat the write.
func TestRecipesSyncBeforeCheckingWriteWithLostReply(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	direct, ctx := testzk.Dial(t, servers), t.Context()
	for _, k := range []struct {
		name    string
		written string // the reply is lost for the first write to a path with this prefix
		run     func(*testing.T, *ops.Conn)
	}{
		{"lock", "/lock/", func(t *testing.T, c *ops.Conn) {
			must.Get(direct.Create(ctx, "/lock", nil, ops.CreateOptions{}))(t)
			held := must.Get(recipes.Acquire(ctx, c, "/lock", recipes.LockOptions{}))(t)
			assert.Equal(t, must.Get(c.Stat(ctx, held.Node()))(t).Czxid, held.Fence(), "fencing token")
		}},
		{"queue", "/queue/taken/", func(t *testing.T, c *ops.Conn) {
			must.Get(must.Get(queue.Open(direct, queue.Place{Path: "/queue"}))(t).Push(ctx, [][]byte{{1}}, queue.PushOptions{}))(t)
			consumer := must.Get(queue.Open(c, queue.Place{Path: "/queue"}))(t).NewConsumer()
			defer consumer.Close()
			must.Get(consumer.Next(ctx, false))(t)
		}},
		{"pool", "/pool/done/", func(t *testing.T, c *ops.Conn) {
			must.Get(pool.Submit(ctx, direct, "/pool", []pool.Task{{ID: "task", Tags: []string{"proxy"}}}))(t)
			succeed := func(context.Context, pool.Job) pool.Ending { return pool.Ending{} }

			var dispatcher sync.WaitGroup // on another session, so that its syncs do not count
			defer dispatcher.Wait()
			dispatcher.Go(func() {
				assert.NoError(t, pool.Work(ctx, direct, "/pool", pool.WorkerOptions{UntilEmpty: true, Do: succeed}), "Work of the dispatcher")
			})

			assert.NoError(t, pool.Work(ctx, c, "/pool", pool.WorkerOptions{UntilEmpty: true, NeverLead: true, Tags: []string{"proxy"}, Do: succeed}), "Work")
		}},
	} {
		t.Run(k.name, func(t *testing.T) {
			var lost, synced atomic.Bool
			creates := func(op wire.MultiOp) bool { return strings.HasPrefix(op.Create.Path, k.written) }
			p := faultproxy.New(t, direct.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
				if r.Op == wire.OpSync && lost.Load() {
					synced.Store(true)
				}
				matches := r.Op.IsWrite() && (strings.HasPrefix(r.Path, k.written) || slices.ContainsFunc(r.Ops, creates))
				return faultproxy.Fate{CutReply: matches && !lost.Swap(true)}
			}})

			k.run(t, testzk.Dial(t, p.Addr))
			assert.True(t, synced.Load(), "the client must sync after the lost reply")
		})
	}
}

// A client that cannot find out whether its write was applied must report neither success nor a harmless failure.
func TestRecipesReportWriteThatTheyCannotVerify(t *testing.T) {
	t.Parallel()

	direct, ctx := testzk.Dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(barrier.MakeLatch(ctx, direct, "/latch", 2))(t)
	must.Get(counter.New(direct, "/counter", counter.Text).Add(ctx, 1))(t)
	must.Get(recipes.TakePermit(ctx, direct, "/give", "id", 1, recipes.LockOptions{}))(t)

	// dialUntil returns a session whose first write under prefix times out. The next request calls onExpiry, and
	// finds the session expired.
	dialUntil := func(prefix string, onExpiry func()) *ops.Conn {
		timedOut := false
		matches := func(op wire.MultiOp) bool { return strings.HasPrefix(op.Path+op.Create.Path, prefix) }
		return testzk.Dial(t, faultproxy.New(t, direct.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			if timedOut && r.Op != wire.OpCloseSession {
				onExpiry()
				return faultproxy.Fate{Code: wire.CodeSessionExpired}
			}
			if r.Op.IsWrite() && (strings.HasPrefix(r.Path, prefix) || slices.ContainsFunc(r.Ops, matches)) {
				timedOut = true
				return faultproxy.Fate{Code: wire.CodeOperationTimeout}
			}
			return faultproxy.Fate{}
		}}).Addr)
	}

	_, err := counter.New(dialUntil("/counter", func() {}), "/counter", counter.Text).Add(ctx, 1)
	assert.ErrorIs(t, err, ops.ErrOutcomeUnknown, "Add")

	_, err = recipes.TakePermit(ctx, dialUntil("/take/leases/taken-", func() {}), "/take", "id", 1, recipes.LockOptions{})
	assert.ErrorIs(t, err, ops.ErrOutcomeUnknown, "TakePermit")

	_, err = recipes.GivePermit(ctx, dialUntil("/give/leases/", func() {}), "/give", "id")
	assert.Error(t, err, "GivePermit")
	assert.Error(t, recipes.Break(ctx, dialUntil("/lock/", func() {}), recipes.Queued{Node: "/lock/holder"}), "Break")

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	_, err = barrier.Hit(ctx, dialUntil("/latch/", cancel), "/latch", "id")
	assert.ErrorIs(t, err, ops.ErrOutcomeUnknown, "canceled Hit")
}
