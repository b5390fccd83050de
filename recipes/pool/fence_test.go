package pool_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// A prefetched task can move to another worker and back before it starts. Its token must then exceed the token
// of the other worker.
func TestFencingTokenComesFromTheLatestAssignment(t *testing.T) {
	t.Parallel()

	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	var reassignedAt atomic.Int64
	p := faultproxy.New(t, c.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		for _, op := range r.Ops {
			if op.Op == wire.OpSetData && strings.HasSuffix(op.Path, "/task") && reassignedAt.Load() == 0 {
				_, err := c.Multi(ctx, []wire.MultiOp{ops.DeleteOp(op.Path, ops.Any), ops.CreateOp(op.Path, op.Data, ops.CreateOptions{})})
				assert.NoError(t, err, "assigning the task again")
				stat, err := c.Stat(ctx, op.Path)
				assert.NoError(t, err, "Stat")
				reassignedAt.Store(stat.Czxid)
			}
		}
		return faultproxy.Fate{}
	}})

	submit(t, c, pool.Task{ID: "task"})
	startWorker(t, p.Addr, pool.WorkerOptions{Do: func(_ context.Context, j pool.Job) pool.Ending {
		assert.Equal(t, reassignedAt.Load(), j.Fence, "fencing token")
		return pool.Ending{}
	}})
	awaitResults(t, c)
}
