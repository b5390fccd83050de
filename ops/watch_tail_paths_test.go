package ops_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestTailWatchesEveryPathOfALongList(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	paths := createZnodes(t, c, "/t/n", 205, 0) // the watches are set in several batches
	tail := must.Get(c.Tail(ctx, paths, false))(t)
	defer tail.Close()

	var writes []ops.Op
	for _, path := range paths {
		writes = append(writes, ops.SetOp(path, nil, ops.Any))
	}
	must.Get(c.Multi(ctx, writes))(t)
	must.Get(c.Stat(ctx, "/t"))(t) // events arrive before the reply to a later read

	for _, path := range paths {
		assert.Equal(t, 1, tail.Pending(path).Changed, "changes reported for %s", path)
	}
}
