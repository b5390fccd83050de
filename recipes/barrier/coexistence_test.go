package barrier_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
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
	c, member := clustertest.Dial(t, servers), clustertest.Dial(t, servers)
	mustCreate(t, c, path+"/gone", "")
	require.NoError(t, c.Delete(t.Context(), path+"/gone", ops.Any))
	require.NoError(t, barrier.NewMeeting(path, 1).Join(t.Context(), member))
	must.Close(t, member)
	awaitChildren(t, c, path, 0)
}

func TestOpeningBarrierLeavesNoZnodesBehind(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	c := clustertest.Dial(t, s)
	mustCreate(t, c, "/job/b", "1 -1")
	completeRoundWithGap(t, s, "/job/b")
	awaitChildren(t, c, "/job", 2) // the children are the barrier znode and a znode that lists skipped sequence numbers

	require.NoError(t, barrier.Open(t.Context(), c, "/job/b"))
	require.NoError(t, c.Delete(t.Context(), "/job", ops.Any))
}

func TestBarrierNeedsNoCreatePermissionOnParent(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	c := clustertest.Dial(t, s)
	mustCreate(t, c, "/job/b", "1 -1")
	acl, err := ops.ParseACL("world:anyone:rd") // allow deletion, so that reused servers can be cleaned up
	require.NoError(t, err)
	_, err = c.SetACL(t.Context(), "/job", []ops.ACL{acl}, ops.Any)
	require.NoError(t, err)
	completeRoundWithGap(t, s, "/job/b")
}

// When more clients arrive than the barrier admits, the extra clients normally delete their znodes and try again later.
// Older zooctl versions would mistake such a deletion for a crash, so all clients enter if any of them runs an older
// version.
func TestBarrierIgnoresParticipantLimitIfAnyClientRunsOlderZooctl(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	for name, op := range map[string]wire.Op{"old member arrives before the count": wire.OpGetData, "old member arrives after the count": wire.OpMulti} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := clustertest.Start(t, 1)

			var done []<-chan error
			var frees []func()
			enter := func(stopAt wire.Op) {
				proxy := wiretest.NewProxy(t, s)
				c := clustertest.Dial(t, proxy.Addr)
				caught, free := proxy.Catch(stopAt)
				done = append(done, runAsync(t, func(ctx context.Context) error {
					_, err := barrier.EnterHalting(ctx, c, "/b", 1)
					return err
				}))
				<-caught
				frees = append(frees, free)
			}

			observer := clustertest.Dial(t, s)
			mustCreate(t, observer, "/b", "")
			enter(op)
			mustCreate(t, observer, "/b/"+recipelayout.NewID(), "old"+recipelayout.HaltOnFailureSuffix)
			enter(wire.OpGetData)

			for i, free := range frees {
				free()
				require.NoError(t, <-done[i])
			}
		})
	}
}

// A barrier may use the parent of a lock's path, but not the lock's path itself.
func TestBarrierCannotBeCreatedAtPathOfLock(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	mustCreate(t, c, "/g/l/lock-0000000000", "")
	require.NoError(t, barrier.Close(t.Context(), c, "/g"))
	assert.ErrorIs(t, barrier.Close(t.Context(), c, "/g/l"), barrier.ErrOther, "Close at the path of a lock")
}
