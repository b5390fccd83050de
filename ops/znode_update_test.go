package ops_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func recreate(t *testing.T, c *ops.Conn, path, data string) ops.Stat {
	t.Helper()
	err := c.Delete(t.Context(), path, ops.Any)
	if err != nil {
		require.ErrorIs(t, err, ops.ErrNoNode, "error from deleting the old znode")
	}
	must.Get(c.Create(t.Context(), path, []byte(data), ops.CreateOptions{}))(t)
	stat, err := c.Stat(t.Context(), path)
	require.NoError(t, err)
	return stat
}

func TestUpdateRetriesWithNewValueIfZnodeIsRecreatedConcurrently(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	recreate(t, c, "/updated", "old")

	_, err := c.Update(t.Context(), "/updated", func(data []byte, _ ops.Stat) ([]byte, error) {
		if string(data) == "old" {
			recreate(t, c, "/updated", "new")
		}
		return append(data, '!'), nil
	})

	data, _, _ := c.Get(t.Context(), "/updated")
	assert.NoError(t, err, "Update of a recreated znode")
	assert.Equal(t, "new!", string(data), "Update of a recreated znode: resulting value")
}

func TestConditionalDeleteKeepsZnodeRecreatedAfterItWasRead(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	seen := recreate(t, c, "/replaced", "old")
	recreate(t, c, "/replaced", "new")
	n, err := c.DeleteUnchanged(t.Context(), []ops.Entry{{Path: "/replaced", Stat: &seen}}, ops.RemoveOptions{})
	assert.Zero(t, n, "DeleteUnchanged: znodes deleted")
	assert.ErrorIs(t, err, ops.ErrBadVersion, "DeleteUnchanged error for a recreated znode")
}
