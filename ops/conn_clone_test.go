package ops_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestCloneIsAnIndependentSessionWithTheSameSettings(t *testing.T) {
	servers := clustertest.Start(t, 1)
	ctx := t.Context()
	must.Get(testzk.Dial(t, servers).Create(ctx, "/cloned", []byte("value"), ops.CreateOptions{}))(t)

	var trace strings.Builder
	cfg := ops.Config{Servers: strings.Split(servers, ","), Chroot: "/cloned", Trace: &trace, ConnectTimeout: testwait.Timeout}
	c := must.Get(ops.Dial(ctx, cfg))(t)
	defer c.Close()

	require.NoError(t, c.AddAuth(ctx, ops.Auth{Scheme: "digest", Data: []byte("ann:secret")}), "AddAuth")
	must.Get(c.Create(ctx, "/private", nil, ops.CreateOptions{ACL: c.Identities()}))(t)

	clone, err := c.Clone(ctx)
	require.NoError(t, err, "Clone")
	defer clone.Close()
	assert.NotEqual(t, c.SessionID(), clone.SessionID(), "session ID")

	require.NoError(t, c.Close(), "closing the original")
	data, _, err := clone.Get(ctx, "/")
	require.NoError(t, err, "Get")
	assert.Equal(t, "value", string(data), "value at the chroot")
	assert.Contains(t, trace.String(), `getData "/"`, "trace")

	_, _, err = clone.Get(ctx, "/private")
	assert.NoError(t, err, "Get of a znode that needs the added login")
	require.NoError(t, clone.Delete(ctx, "/private", ops.Any), "Delete") // other tests may reuse the server

	_, err = c.Clone(ctx)
	assert.ErrorIs(t, err, ops.ErrClosed, "Clone of a closed session")
}
