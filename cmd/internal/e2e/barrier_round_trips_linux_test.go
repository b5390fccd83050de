package e2e_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// join creates a barrier for n members and joins it as the first member. It returns once that member is waiting and
// will send no more requests until the barrier opens.
func (fixture roundTripFixture) join(ctx context.Context, t *testing.T, path string, n int) (wait func() error) {
	t.Helper()
	must.Get(fixture.conn.Create(ctx, path, recipelayout.FormatMeeting(n, -1), ops.CreateOptions{Parents: true}))(t)

	p := wiretest.NewProxy(t, fixture.server)
	conn, done := testzk.Dial(t, p.Addr), make(chan error, 1)
	go func() { done <- barrier.NewMeeting(path, n).Join(ctx, conn) }()

	testwait.Until(t, "the first member has sent its three reads", func() bool { return p.Peek()[wire.OpGetData] == 3 })
	_, _, err := conn.Exists(ctx, path) // replies arrive in order, so Exists returns only after the three reads have finished
	require.NoError(t, err)
	return func() error { return <-done }
}

// isOpening reports whether f contains the transaction that releases the clients waiting at a barrier. That transaction
// is the only multi request, because clients join the barrier with a plain create.
func isOpening(f roundTrip) bool { return slices.Contains(f.requests, wire.OpMulti) }

func TestEnteringBarrierTakesAtMostSevenNetworkRoundTrips(t *testing.T) {
	t.Parallel()
	fixture := newRoundTripFixture(t)
	const line = "barrier enter /barrier -n 3"
	first := fixture.join(t.Context(), t, "/barrier", 3)

	waits := make(chan struct{})
	second := fixture.startWith(t, line, func(r *roundTripProxy) {
		r.afterRoundTrip = func(count int) {
			if count == 5 {
				close(waits)
			}
		}
	})

	ended := make(chan tripResult, 1)
	go func() { ended <- second() }()
	select {
	case <-waits:
	case res := <-ended:
		t.Fatalf("the second member exited, want it to wait for the third: %+v", res)
	}

	checkRoundTrips(t, "the last member", fixture.mustRun(t, line), 5)

	// A member that has to wait may use seven network round trips: five to join the barrier and two after the barrier
	// opens.
	res := <-ended
	checkRoundTrips(t, "a member that waits", res, 7)
	assert.NoError(t, first(), "first member")
	res.checkExit(t, 0)
}

func TestEnteringBarrierSucceedsIfAnotherClientOpensItConcurrently(t *testing.T) {
	t.Parallel()
	fixture := newRoundTripFixture(t)
	first := fixture.join(t.Context(), t, "/barrier", 2)

	res := fixture.startWith(t, "barrier enter /barrier -n 2", func(r *roundTripProxy) {
		r.lossAt = isOpening
		r.beforeLoss = func() {
			_, err := fixture.conn.Set(t.Context(), "/barrier", recipelayout.FormatMeeting(2, 1), ops.Any)
			assert.NoError(t, err, "opening the barrier")
		}
	})()

	checkRoundTrips(t, "a member whose attempt to open the barrier is rejected", res, 7)
	assert.NoError(t, first(), "first member")
	res.checkExit(t, 0)
}

func TestBarrierStaysClosedIfOneMemberLeavesJustAsTheLastArrives(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)

	for path, l := range map[string]loss{"/refused": noLoss, "/unanswered": lostReplies} {
		ctx, giveUp := context.WithCancel(t.Context())
		first, refused := fixture.join(ctx, t, path, 2), make(chan struct{})

		last := fixture.startWith(t, "barrier enter "+path+" -n 2", func(r *roundTripProxy) {
			r.lossAt, r.loss = isOpening, l
			r.beforeLoss = func() {
				giveUp()
				assert.ErrorIs(t, first(), context.Canceled, "result of the member that leaves")
			}
			r.afterLoss = func() { close(refused) }
		})

		select {
		case <-refused:
		case <-time.After(testwait.Timeout):
			t.Fatalf("%s: timed out waiting for the last member to try to open the barrier", path)
		}

		fixture.mustRun(t, "barrier enter "+path+" -n 2")
		data, _, err := fixture.conn.Get(t.Context(), path)
		last().checkExit(t, 0)
		require.NoError(t, err)
		assert.Equal(t, string(recipelayout.FormatMeeting(2, 2)), string(data), "value of the barrier %s", path)
	}
}

// The last participant loses the reply to the request that opens the barrier. That participant must proceed even if
// another group of clients has since reused the barrier.
func TestEnteringBarrierSucceedsAfterLostReply(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	first := fixture.join(t.Context(), t, "/barrier", 2)

	res := fixture.startWith(t, "barrier enter /barrier -n 2", func(r *roundTripProxy) {
		r.lossAt, r.loss = isOpening, lostReplies
		r.afterLoss = func() {
			arrive, leave := ops.CreateOp("/barrier/later", nil, ops.CreateOptions{}), ops.DeleteOp("/barrier/later", ops.Any)
			open := ops.SetOp("/barrier", recipelayout.FormatMeeting(2, 3), ops.Any)
			_, err := fixture.conn.Multi(t.Context(), []wire.MultiOp{arrive, leave, arrive, leave, open})
			assert.NoError(t, err, "advancing the barrier to a later round")
		}
	})()

	assert.NoError(t, first(), "first member")
	res.checkExit(t, 0)
}
