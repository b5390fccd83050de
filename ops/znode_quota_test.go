package ops_test

import (
	"bytes"
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// afterDelete adapts a callback to an io.Writer that receives a client's request log. The callback runs whenever a
// delete request is logged.
type afterDelete func()

func (d afterDelete) Write(line []byte) (int, error) {
	if bytes.HasPrefix(line, []byte("delete ")) {
		d()
	}
	return len(line), nil
}

func TestInterruptedRemoveQuotaChangesNothingOrFinishes(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()

	servers, ctx := clustertest.Start(t, 1), t.Context()
	c := dial(t, servers)
	must.Get(c.Create(ctx, "/limited", nil, ops.CreateOptions{}))(t)
	require.NoError(t, c.SetQuota(ctx, ops.Quota{Path: "/limited", SoftZnodes: 5, SoftBytes: -1, HardZnodes: -1, HardBytes: -1}))

	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	assert.ErrorIs(t, c.RemoveQuota(cancelled, "/limited"), context.Canceled, "RemoveQuota, interrupted before it starts")
	assert.Len(t, must.Get(c.Quotas(ctx, "/limited"))(t), 1, "quotas after that call")

	interrupted, interrupt := context.WithCancel(ctx)
	defer interrupt()
	traced, err := ops.Dial(ctx, ops.Config{Servers: []string{servers}, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, Trace: afterDelete(interrupt)})
	require.NoError(t, err)
	defer traced.Close()

	assert.NoError(t, traced.RemoveQuota(interrupted, "/limited"), "RemoveQuota, interrupted after its first deletion")
	left, _, err := c.Children(ctx, "/zookeeper/quota")
	require.NoError(t, err)
	assert.Empty(t, left, "children of /zookeeper/quota after that call")
}
