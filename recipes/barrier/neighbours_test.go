package barrier_test

import (
	"context"
	"errors"
	"testing"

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
	mustSucceed(t, err)
}

// meetAfterAGap completes a round of one that skips a sequence number, and waits until the barrier has no children.
func meetAfterAGap(t *testing.T, servers, path string) {
	t.Helper()
	c, member := clustertest.Dial(t, servers), clustertest.Dial(t, servers)
	mustCreate(t, c, path+"/gone", "")
	mustSucceed(t, c.Delete(t.Context(), path+"/gone", ops.Any), barrier.NewMeeting(path, 1).Join(t.Context(), member), member.Close())
	waiting(t, c, path, 0)
}

func TestRoundThatSkipsANumberLeavesNoChild(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	c := clustertest.Dial(t, s)
	mustCreate(t, c, "/job/b", "1 -1")
	meetAfterAGap(t, s, "/job/b")
	waiting(t, c, "/job", 2) // the barrier and the record
	mustSucceed(t, barrier.Open(t.Context(), c, "/job/b"), c.Delete(t.Context(), "/job", ops.Any))
}

func TestMeetingNeedsNoPermissionInItsParent(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	c := clustertest.Dial(t, s)
	mustCreate(t, c, "/job/b", "1 -1")
	acl, err := ops.ParseACL("world:anyone:rd") // d: the next test on these servers deletes it
	mustSucceed(t, err)
	_, err = c.SetACL(t.Context(), "/job", []ops.ACL{acl}, ops.Any)
	mustSucceed(t, err)
	meetAfterAGap(t, s, "/job/b")
}

// A member of an earlier release would take the withdrawal of a surplus member for a death.
func TestAllEnterBesideAMemberOfAnEarlierRelease(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for name, op := range map[string]wire.Op{"seen by the opener": wire.OpGetData, "unseen by the opener": wire.OpMulti} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := clustertest.Start(t, 1)
			var done []<-chan error
			var frees []func()
			enter := func(stopAt wire.Op) {
				proxy := wiretest.NewProxy(t, s)
				c := clustertest.Dial(t, proxy.Addr)
				caught, free := proxy.Catch(stopAt)
				done = append(done, begin(t, func(ctx context.Context) error {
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
				mustSucceed(t, <-done[i])
			}
		})
	}
}

func TestOnlyALockAtItsOwnPathKeepsAGateFromClosing(t *testing.T) {
	t.Parallel()
	c := clustertest.Dial(t, clustertest.Start(t, 1))
	mustCreate(t, c, "/g/l/lock-0000000000", "")
	mustSucceed(t, barrier.Close(t.Context(), c, "/g"))
	if err := barrier.Close(t.Context(), c, "/g/l"); !errors.Is(err, barrier.ErrOther) {
		t.Errorf("at the path of the lock: %v", err)
	}
}
