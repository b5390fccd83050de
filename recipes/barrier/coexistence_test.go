package barrier_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

func mustCreate(t *testing.T, c *ops.Conn, path, data string) {
	t.Helper()
	_, err := c.Create(t.Context(), path, []byte(data), ops.CreateOptions{Parents: true})
	require.NoError(t, err)
}

// completeRoundWithGap creates and deletes a child of path, so that a sequence number is skipped. It then enters the
// barrier at path as the only participant, closes that session, and waits until path has no children.
func completeRoundWithGap(t *testing.T, servers, path string) {
	t.Helper()
	c, member := testzk.Dial(t, servers), testzk.Dial(t, servers)
	mustCreate(t, c, path+"/gone", "")
	require.NoError(t, c.Delete(t.Context(), path+"/gone", ops.Any))
	require.NoError(t, barrier.NewMeeting(path, 1).Join(t.Context(), member))
	must.Close(t, member)
	awaitChildren(t, c, path, 0)
}

func TestOpeningBarrierLeavesNoZnodesBehind(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	c := testzk.Dial(t, s)
	mustCreate(t, c, "/job/b", "1 -1")
	completeRoundWithGap(t, s, "/job/b")
	awaitChildren(t, c, "/job", 2) // the children are the barrier znode and a znode that lists skipped sequence numbers

	require.NoError(t, barrier.Open(t.Context(), c, "/job/b"))
	require.NoError(t, c.Delete(t.Context(), "/job", ops.Any))
}

func TestBarrierNeedsNoCreatePermissionOnParent(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	c := testzk.Dial(t, s)
	mustCreate(t, c, "/job/b", "1 -1")
	acl, err := ops.ParseACL("world:anyone:rd") // allow deletion, so that reused servers can be cleaned up
	require.NoError(t, err)
	_, err = c.SetACL(t.Context(), "/job", []ops.ACL{acl}, ops.Any)
	require.NoError(t, err)
	completeRoundWithGap(t, s, "/job/b")
}

// A barrier may use the parent of a lock's path, but not the lock's path itself.
func TestBarrierCannotBeCreatedAtPathOfLock(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	mustCreate(t, c, "/g/l/lock-0000000000", "")
	require.NoError(t, barrier.Close(t.Context(), c, "/g"))
	assert.ErrorIs(t, barrier.Close(t.Context(), c, "/g/l"), barrier.ErrOther, "Close at the path of a lock")
}
