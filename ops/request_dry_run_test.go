package ops_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestDryRunRecordsWritesWithoutSendingThem(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	must.Get(c.Create(t.Context(), "/old/child", nil, ops.CreateOptions{Parents: true}))(t)

	before, log := c.Seen(), &dryrun.Log{}
	ctx := dryrun.With(t.Context(), log)
	failure := func(_ any, err error) error { return err }
	err := errors.Join(
		failure(c.Create(ctx, "/a/b/c", nil, ops.CreateOptions{Parents: true})),
		failure(c.Create(ctx, "/d/e", nil, ops.CreateOptions{Parents: true, ACL: wire.WorldACL()})),
		failure(c.Set(ctx, "/a/b", []byte("part of its creation"), ops.Any)),
		failure(c.SetACL(ctx, "/old", wire.WorldACL(), ops.Any)),
		failure(c.Multi(ctx, []ops.Op{ops.SetOp("/old/child", nil, ops.Any), ops.CreateOp("/brief", nil, ops.CreateOptions{}), ops.DeleteOp("/brief", ops.Any)})),
		failure(c.Remove(ctx, "/old", ops.RemoveOptions{Recursive: true})),
	)
	require.NoError(t, err)

	_, err = c.Create(ctx, "/old", nil, ops.CreateOptions{})
	assert.ErrorIs(t, err, ops.ErrNodeExists, "Create /old, a znode that exists")

	var got []string
	for w := range log.All() {
		got = append(got, fmt.Sprint(w.Action, " ", w.Path))
	}
	want := []string{
		"create /a", "create /a/b", "create /a/b/c", "create /d", "create /d/e", "change /old", "change /old/child", "delete /old/child", "delete /old",
	}
	assert.Equal(t, want, got, "writes recorded by the dry run")

	_, err = c.Stat(t.Context(), "/old/child")
	require.NoError(t, err, "server state after the dry run")
	assert.Equal(t, before, c.Seen(), "last zxid after the dry run")
}
