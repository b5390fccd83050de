package barrier_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/runner"
)

// The tests in this file imitate ClickHouse Keeper, where the znodes of a session outlive its connection.

// awaitOnlyOwner waits until the barrier has n znodes, which all belong to the session of owner.
func awaitOnlyOwner(t *testing.T, c *ops.Conn, path string, owner *ops.Conn, n int) {
	t.Helper()
	testwait.Until(t, "the barrier has only the znodes of the new session", func() bool {
		names := clustertest.Children(t, c, path)
		for _, name := range names {
			if stat, _, _ := c.Exists(t.Context(), ops.Join(path, name)); stat.EphemeralOwner != owner.SessionID() {
				return false
			}
		}
		return len(names) == n
	})
}

func TestProcessThatWaitsAgainAfterLosingItsSessionCountsOnce(t *testing.T) {
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		keeper := faultproxy.New(t, testzk.First(s), faultproxy.Keeper(true))
		other := testzk.Dial(t, s)

		// The two goroutines are separate members, although they share a process and a session.
		c := testzk.Dial(t, keeper.Addr)
		a, b := enter(c, 3), enter(c, 3)
		awaitChildren(t, other, path, 2)

		for range 2 {
			keeper.Sever()
			require.ErrorIs(t, <-a.done, ops.ErrSessionExpired, "first wait after the loss of the connection")
			require.ErrorIs(t, <-b.done, ops.ErrSessionExpired, "second wait after the loss of the connection")

			c = testzk.Dial(t, keeper.Addr)
			a, b = enter(c, 3), enter(c, 3)
			awaitOnlyOwner(t, other, path, c, 2)
		}

		last := enter(other, 3)
		for _, p := range []*participant{a, b, last} {
			p.awaitPassed(t)
		}
		leaveAll(t, a, b, last)
	})
}

func TestWaitingAgainSparesTheWaitsOnOtherSessions(t *testing.T) {
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		keeper := faultproxy.New(t, testzk.First(s), faultproxy.Keeper(true))
		other := testzk.Dial(t, s)
		healthy := enter(testzk.Dial(t, keeper.Addr), 3)
		awaitChildren(t, other, path, 1)
		healthyNode := clustertest.Children(t, other, path)[0]

		closed := testzk.Dial(t, keeper.Addr)
		lost := enter(closed, 3)
		awaitChildren(t, other, path, 2)
		_ = closed.Close()
		require.Error(t, <-lost.done, "wait on the closed session")
		awaitChildren(t, other, path, 1)

		again := enter(testzk.Dial(t, keeper.Addr), 3)
		awaitChildren(t, other, path, 2)
		assert.Contains(t, clustertest.Children(t, other, path), healthyNode, "znodes of the barrier")

		last := enter(other, 3)
		for _, p := range []*participant{healthy, again, last} {
			p.awaitPassed(t)
		}
		leaveAll(t, healthy, again, last)
	})
}

// A slow server can apply the create request of a lost session after the process has arrived again.
func TestLateCreateOfALostSessionDoesNotCountAgain(t *testing.T) {
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		other := testzk.Dial(t, s)
		first := enter(other, 3)
		awaitChildren(t, other, path, 1)

		withheld := make(chan string, 1)
		rules := faultproxy.Keeper(true)
		usual, isFirst := rules.Request, true
		rules.Request = func(r faultproxy.Request) faultproxy.Fate {
			node := r.Path
			if r.Op == wire.OpMulti {
				node = r.Ops[0].Create.Path
			}
			if !isFirst || (r.Op != wire.OpCreate && r.Op != wire.OpMulti) {
				return usual(r)
			}

			isFirst = false
			withheld <- node
			return faultproxy.Fate{Cut: true}
		}
		keeper := faultproxy.New(t, testzk.First(s), rules)
		require.Error(t, <-enter(testzk.Dial(t, keeper.Addr), 3).done, "wait whose create request got no reply")

		again := enter(testzk.Dial(t, keeper.Addr), 3)
		awaitChildren(t, other, path, 2)

		isSequential := path == "/b/meeting"
		_, err := other.Create(t.Context(), <-withheld, nil, ops.CreateOptions{Ephemeral: true, Sequential: isSequential})
		if !isSequential {
			require.ErrorIs(t, err, ops.ErrNodeExists, "late create request")
		}

		// If the late znode counted, the round would be complete without this process.
		last := enter(other, 3)
		for _, p := range []*participant{first, again, last} {
			p.awaitPassed(t)
		}
		leaveAll(t, first, again, last)
	})
}

// The first Meeting to return finds the unanswered request of the second. They must not end up with the same znode.
func TestReusedMeetingsOnOneConnRemainSeparateMembers(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	other := testzk.Dial(t, s)

	var cutsCreate atomic.Bool
	rules := faultproxy.Keeper(true)
	usual := rules.Request
	rules.Request = func(r faultproxy.Request) faultproxy.Fate {
		if (r.Op == wire.OpCreate || r.Op == wire.OpMulti) && cutsCreate.Swap(false) {
			return faultproxy.Fate{Cut: true}
		}
		return usual(r)
	}
	keeper := faultproxy.New(t, s, rules)

	first, second := barrier.NewMeeting("/b", 2), barrier.NewMeeting("/b", 2)
	join := func(m *barrier.Meeting, c *ops.Conn) <-chan error {
		return runAsync(t, func(ctx context.Context) error { return m.Join(ctx, c) })
	}

	c := testzk.Dial(t, keeper.Addr)
	done := join(first, c)
	awaitChildren(t, other, "/b", 1)
	cutsCreate.Store(true)
	require.Error(t, <-join(second, c), "Join whose create request got no reply")
	require.Error(t, <-done, "Join on the lost session")

	c = testzk.Dial(t, keeper.Addr)
	done = join(first, c)
	awaitOnlyOwner(t, other, "/b", c, 1)
	require.NoError(t, <-join(second, c), "second Join on the new session")
	require.NoError(t, <-done, "first Join on the new session")
}

func TestProcessThatMayNotDeleteItsOrphanWaitsForItsExpiry(t *testing.T) {
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		var isDenied, wasDenied atomic.Bool
		rules := faultproxy.Keeper(true)
		usual := rules.Request
		rules.Request = func(r faultproxy.Request) faultproxy.Fate {
			isDelete := r.Op == wire.OpDelete || slices.ContainsFunc(r.Ops, func(o wire.MultiOp) bool { return o.Op == wire.OpDelete })
			if isDelete && isDenied.Load() {
				wasDenied.Store(true)
				return faultproxy.Fate{Code: wire.CodeNoAuth}
			}
			return usual(r)
		}
		keeper := faultproxy.New(t, testzk.First(s), rules)
		other := testzk.Dial(t, s)

		lost := enter(testzk.Dial(t, keeper.Addr), 2)
		awaitChildren(t, other, path, 1)
		orphan := ops.Join(path, clustertest.Children(t, other, path)[0])
		keeper.Sever()
		require.Error(t, <-lost.done, "wait on the lost session")

		isDenied.Store(true)
		c := testzk.Dial(t, keeper.Addr)
		again := enter(c, 2)
		testwait.Until(t, "the deletion is denied", wasDenied.Load)
		require.NoError(t, other.Delete(t.Context(), orphan, ops.Any), "deleting the orphan, as its expiry would")
		awaitOnlyOwner(t, other, path, c, 1)

		isDenied.Store(false)
		last := enter(other, 2)
		again.awaitPassed(t)
		last.awaitPassed(t)
		leaveAll(t, again, last)
	})
}

func TestMeetingDeletesItsOrphanThroughAnotherAddress(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	keeper := faultproxy.New(t, s, faultproxy.Keeper(true))
	lost, c := testzk.Dial(t, keeper.Addr), testzk.Dial(t, s)
	m := barrier.NewMeeting("/b", 2)

	done := runAsync(t, func(ctx context.Context) error { return m.Join(ctx, lost) })
	awaitChildren(t, c, "/b", 1)
	keeper.Sever()
	require.ErrorIs(t, <-done, ops.ErrSessionExpired, "Join after the loss of the connection")

	done = runAsync(t, func(ctx context.Context) error { return m.Join(ctx, c) })
	awaitOnlyOwner(t, c, "/b", c, 1)

	require.NoError(t, barrier.NewMeeting("/b", 2).Join(t.Context(), c), "Join of the second process")
	require.NoError(t, <-done, "Join with the new session")
}

func TestMemberThatHasMissedItsRoundDoesNotEnterTheNext(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	keeper := faultproxy.New(t, s, faultproxy.Keeper(true))
	other := testzk.Dial(t, s)
	enter := func(c *ops.Conn) <-chan error {
		return runAsync(t, func(ctx context.Context) error {
			m, err := barrier.Enter(ctx, c, "/b", 3)
			if err != nil {
				return err
			}
			return m.Leave(ctx)
		})
	}

	c := testzk.Dial(t, keeper.Addr)
	first, second := enter(c), enter(c)
	awaitChildren(t, other, "/b", 2)
	keeper.Sever()
	require.ErrorIs(t, <-first, ops.ErrSessionExpired, "first wait after the loss of the connection")
	require.ErrorIs(t, <-second, ops.ErrSessionExpired, "second wait after the loss of the connection")
	admitted, err := barrier.Enter(t.Context(), other, "/b", 3)
	require.NoError(t, err, "Enter of the last member")

	c = testzk.Dial(t, keeper.Addr)
	first, second = enter(c), enter(c)
	assert.ErrorIs(t, <-first, runner.ErrNoLease, "first Enter with the new session")
	assert.ErrorIs(t, <-second, runner.ErrNoLease, "second Enter with the new session")
	require.NoError(t, <-runAsync(t, admitted.Leave), "Leave of the last member")

	// The missed round is reported only once.
	for _, done := range []<-chan error{enter(c), enter(c), enter(other)} {
		assert.NoError(t, <-done, "next round")
	}
}

func TestMeetingPassesIfARoundHasAdmittedItsOrphan(t *testing.T) {
	t.Parallel()
	s := clustertest.Start(t, 1)
	keeper := faultproxy.New(t, s, faultproxy.Keeper(true))
	lost, other := testzk.Dial(t, keeper.Addr), testzk.Dial(t, s)
	m := barrier.NewMeeting("/b", 2)

	done := runAsync(t, func(ctx context.Context) error { return m.Join(ctx, lost) })
	awaitChildren(t, other, "/b", 1)
	keeper.Sever()
	require.ErrorIs(t, <-done, ops.ErrSessionExpired, "Join after the loss of the connection")
	require.NoError(t, barrier.NewMeeting("/b", 2).Join(t.Context(), other), "Join of the second process")

	c := testzk.Dial(t, keeper.Addr)
	require.NoError(t, <-runAsync(t, func(ctx context.Context) error { return m.Join(ctx, c) }), "Join with the new session")

	data, _, err := c.Get(t.Context(), "/b")
	require.NoError(t, err, "Get")
	assert.Equal(t, "2 1", string(data), "value of the barrier after one round")
}
