package ops_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestSetACLRequiresMatchingVersion(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(c.Create(ctx, "/a", nil, ops.CreateOptions{}))(t)

	acl, stat, err := c.ACL(ctx, "/a")
	require.NoError(t, err, "ACL /a")
	require.Equal(t, wire.WorldACL(), acl, "ACL /a")
	require.Zero(t, stat.Aversion, "ACL /a: Aversion")

	reader := []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.1"}, {Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}
	assert.Equal(t, int32(1), must.Get(c.SetACL(ctx, "/a", reader, 0))(t).Aversion, "SetACL /a: Aversion")
	acl, _, err = c.ACL(ctx, "/a")
	assert.NoError(t, err, "ACL /a")
	assert.Equal(t, reader, acl, "ACL /a")

	_, err = c.SetACL(ctx, "/a", wire.WorldACL(), 0)
	assert.ErrorIs(t, err, ops.ErrBadVersion, "SetACL /a, an old version")

	_, _, err = c.ACL(ctx, "/none")
	assert.ErrorIs(t, err, ops.ErrNoNode, "ACL /none, a missing znode")
}
