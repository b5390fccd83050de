package barrier_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// expireSession closes c's session from another connection and waits until the client notices.
func expireSession(t *testing.T, c *ops.Conn) {
	t.Helper()
	testwait.Until(t, "the client notices that its session has expired", func() bool { // repeat, because the client may resume the session first
		require.NoError(t, c.SessionHandle().End(t.Context()))
		return c.Err() != nil
	})
}

// useSequenceNumbers simulates n participants that arrive and exit.
func useSequenceNumbers(t *testing.T, c *ops.Conn, path string, n int) {
	t.Helper()
	for range n {
		node, err := c.Create(t.Context(), path+"/gone-", nil, ops.CreateOptions{Sequential: true})
		require.NoError(t, err)
		require.NoError(t, c.Delete(t.Context(), node, ops.Any))
	}
}

func TestParticipantThatMissedBarrierOpeningWaitsForNextOpening(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	join := func(m *barrier.Meeting, c *ops.Conn) <-chan error {
		return runAsync(t, func(ctx context.Context) error { return m.Join(ctx, c) })
	}

	observer, lost, first := testzk.Dial(t, s), testzk.Dial(t, s), barrier.NewMeeting("/b", 2)
	ended := join(first, lost)
	awaitWatches(t, s, 2)
	expireSession(t, lost)
	require.ErrorIs(t, <-ended, ops.ErrSessionExpired, "Join on an expired session")

	second, third := join(barrier.NewMeeting("/b", 2), testzk.Dial(t, s)), join(barrier.NewMeeting("/b", 2), testzk.Dial(t, s))
	require.NoError(t, <-second)
	require.NoError(t, <-third)

	again := join(first, testzk.Dial(t, s))
	awaitChildren(t, observer, "/b", 3) // two znodes belong to the clients that have passed, and one to the client that has rejoined
	require.NoError(t, <-join(barrier.NewMeeting("/b", 2), observer))
	require.NoError(t, <-again)
}

// A participant's session expires, and the barrier then opens without a gap record, which leaves only the
// highest sequence number that it let through. If that number does not show whether the participant was counted,
// calling Join on a new session must return ErrOutcomeUnknown.
func TestJoinReportsUnknownOutcomeIfBarrierMayHaveCountedExpiredSession(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	s := clustertest.Start(t, 1)
	c := testzk.Dial(t, s)
	for name, round := range map[string]struct {
		gone int // sequence numbers used before the participant arrives
		last int // highest sequence number that the round admits
		want error
	}{
		"skipped": {last: 2, want: ops.ErrOutcomeUnknown},
		"no-gap":  {last: 1},
		"last":    {gone: 2, last: 2},
	} {
		path := "/" + name
		_, err := c.Create(t.Context(), path, recipelayout.FormatMeeting(2, -1), ops.CreateOptions{})
		require.NoError(t, err)
		useSequenceNumbers(t, c, path, round.gone)

		proxy := wiretest.NewProxy(t, s)
		lost, m := testzk.Dial(t, proxy.Addr), barrier.NewMeeting(path, 2)
		ended := runAsync(t, func(ctx context.Context) error { return m.Join(ctx, lost) })
		testwait.Until(t, "the participant reads its znode", func() bool { return proxy.Peek()[wire.OpGetData] >= 2 })
		expireSession(t, lost)
		require.ErrorIs(t, <-ended, ops.ErrSessionExpired, "Join on an expired session")

		useSequenceNumbers(t, c, path, round.last-round.gone)
		_, err = c.Set(t.Context(), path, recipelayout.FormatMeeting(2, int64(round.last)), ops.Any)
		require.NoError(t, err)

		assert.ErrorIs(t, m.Join(t.Context(), c), round.want, "%v: Join on a new session", name)
	}
}

// A participant cancels its wait, but the barrier opens before the participant has deleted its znode. The participant
// cannot tell whether it was counted, so Join must return ErrOutcomeUnknown.
func TestJoinReportsUnknownOutcomeIfCanceledJustAsBarrierOpens(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	c, proxy := testzk.Dial(t, s), wiretest.NewProxy(t, s)
	_, err := c.Create(t.Context(), "/b", recipelayout.FormatMeeting(2, -1), ops.CreateOptions{})
	require.NoError(t, err)

	own := testzk.Dial(t, proxy.Addr)
	waits, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	ended := runAsync(t, func(context.Context) error { return barrier.NewMeeting("/b", 2).Join(waits, own) })
	testwait.Until(t, "the participant has read its znode and reread the barrier", func() bool { return proxy.Peek()[wire.OpGetData] >= 3 })

	caught, free := proxy.Catch(wire.OpDelete)
	defer free()
	giveUp()
	<-caught
	useSequenceNumbers(t, c, "/b", 2)
	_, err = c.Set(t.Context(), "/b", recipelayout.FormatMeeting(2, 2), ops.Any)
	require.NoError(t, err)
	free()

	assert.ErrorIs(t, <-ended, ops.ErrOutcomeUnknown, "canceled Join")
	assert.NoError(t, own.Err(), "the session must stay open")
}

// A client that resumes waiting on a new session must detect what happened in the meantime. The test covers a barrier
// that was opened and closed again, and a countdown latch that was deleted.
func TestWaitingClientDetectsThatBarrierOpenedWhileItHadNoSession(t *testing.T) {
	t.Parallel()

	s, ctx := clustertest.Start(t, 1), t.Context()
	before, after := testzk.Dial(t, s), testzk.Dial(t, s)
	_, err := barrier.MakeLatch(ctx, after, "/latch", 1)
	require.NoError(t, err)
	require.NoError(t, barrier.Close(ctx, after, "/gate"))

	gate, latch := barrier.Waiter{Path: "/gate"}, barrier.Waiter{Path: "/latch"}
	g, l := gate.PassGate(ctx, before, true, nil), latch.PassLatch(ctx, before, true)
	require.ErrorIs(t, g, recipes.ErrBusy, "PassGate on a closed gate")
	require.ErrorIs(t, l, recipes.ErrBusy, "PassLatch on a closed latch")

	require.NoError(t, barrier.Open(ctx, after, "/gate"))
	require.NoError(t, barrier.Close(ctx, after, "/gate"))
	require.NoError(t, after.Delete(ctx, "/latch", ops.Any))

	assert.NoError(t, gate.PassGate(ctx, after, true, nil), "PassGate after the gate was opened and closed again")
	assert.ErrorIs(t, latch.PassLatch(ctx, after, true), ops.ErrNoNode, "PassLatch after the latch was deleted")
}

func TestParticipantsWithSameIDCountOnce(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	for path, enter := range map[string]func(ctx context.Context, c *ops.Conn, id string) error{
		"/meeting": func(ctx context.Context, c *ops.Conn, id string) error {
			m := barrier.NewMeeting("/meeting", 2)
			m.ID = id
			return m.Join(ctx, c)
		},
		"/double": func(ctx context.Context, c *ops.Conn, id string) error {
			_, err := barrier.EnterWith(ctx, c, "/double", 2, barrier.Options{ID: id})
			return err
		},
	} {
		observer := testzk.Dial(t, s)
		var done []<-chan error
		for i, id := range []string{"a", "a", "b"} {
			awaitChildren(t, observer, path, i)
			c := testzk.Dial(t, s)
			done = append(done, runAsync(t, func(ctx context.Context) error {
				ctx, cancel := context.WithTimeout(ctx, testwait.Timeout)
				defer cancel()
				return enter(ctx, c, id)
			}))
		}

		require.NoError(t, <-done[1])
		require.NoError(t, <-done[2]) // b would block if the two participants named a had completed a round
	}
}

func TestEnteringBarrierFailsIfClientsDisagreeOnParticipantCount(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	forEachBarrierKind(t, func(t *testing.T, s, path string, enter func(*ops.Conn, int) *participant) {
		c := testzk.Dial(t, s)
		a := enter(testzk.Dial(t, s), 2)
		awaitChildren(t, c, path, 1)

		for _, n := range []int{1, 3} {
			require.ErrorIs(t, <-enter(c, n).done, barrier.ErrOther, "entering a barrier of size 2 with size %v", n)
		}

		b := enter(c, 2)
		a.awaitPassed(t)
		b.awaitPassed(t)
		leaveAll(t, a, b)
	})
}

func TestConcurrentArrivalsDoNotOverfillDoubleBarrier(t *testing.T) {
	t.Parallel()

	s := clustertest.Start(t, 1)
	observer := testzk.Dial(t, s)

	var done []<-chan error
	var opens []func()
	var mu sync.Mutex
	inside, most := 0, 0
	for range 6 {
		proxy := wiretest.NewProxy(t, s)
		c := testzk.Dial(t, proxy.Addr)
		caught, free := proxy.Catch(wire.OpGetData) // pause the client after it creates its znode and before it counts the members
		done = append(done, runAsync(t, func(ctx context.Context) error {
			m, err := barrier.Enter(ctx, c, "/b", 2)
			if err != nil {
				return err
			}

			mu.Lock()
			inside++
			most = max(most, inside)
			mu.Unlock()

			time.Sleep(100 * time.Millisecond) // stay in the barrier long enough to overlap with any member that was wrongly admitted

			mu.Lock()
			inside--
			mu.Unlock()
			return m.Leave(ctx)
		}))
		<-caught
		opens = append(opens, free)
	}

	awaitChildren(t, observer, "/b", 6)
	for _, free := range opens {
		free()
	}

	for _, d := range done {
		require.NoError(t, <-d)
	}
	assert.LessOrEqual(t, most, 2, "members inside the barrier at once")
}
