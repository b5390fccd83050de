package election_test

import (
	"context"
	"errors"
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
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/runner"
)

var errWork = errors.New("the work failed")

func awaitEndOfTerm(term context.Context, t *testing.T) {
	t.Helper()
	testwait.Until(t, "the leader's context is canceled", func() bool { return term.Err() != nil })
}

func TestRunReturnsResultOfWorkAndStepsDown(t *testing.T) {
	c := dial(t, clustertest.Start(t, 1))
	for _, want := range []error{nil, errWork, context.Canceled} {
		err := election.Run(t.Context(), c, "/e", "a", func(term context.Context, fence int64) error {
			leader := must.Get(election.Current(term, c, "/e"))(t)
			assert.Equal(t, "a", leader.ID, "ID of the leader")
			assert.Equal(t, leader.Fence, fence, "fencing token")
			return want
		})
		assert.Equal(t, want, err, "result of Run")
		require.Empty(t, candidates(t, c), "candidates after work returned %v", want)
	}

	assert.Panics(t, func() {
		election.Run(t.Context(), c, "/e", "a", func(context.Context, int64) error { panic(errWork) })
	}, "Run with work that panics")
	assert.Empty(t, candidates(t, c), "candidates after a panic")
}

func TestRunKeepsLeadershipUntilInterruptedWorkReturns(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c, observer := dial(t, servers), dial(t, servers)
	for _, cause := range []error{election.ErrResign, context.Canceled} {
		for _, result := range []error{nil, context.Canceled, errWork} {
			ctx, cancel := context.WithCancel(t.Context())
			var next *candidate
			err := election.Run(ctx, c, "/e", "a", func(term context.Context, _ int64) error {
				next = startCandidate(t, servers, "b", observer)
				leader := must.Get(election.Current(ctx, observer, "/e"))(t)
				if cause == election.ErrResign {
					require.ErrorIs(t, election.Resign(ctx, observer, leader, false, true), recipes.ErrBusy, "Resign without waiting")
				} else {
					cancel()
				}

				awaitEndOfTerm(term, t)
				_, err := c.Set(context.WithoutCancel(term), "/e", nil, ops.Any)
				assert.NoError(t, err, "fenced write after %q", cause)
				assert.Equal(t, leader, must.Get(election.Current(t.Context(), observer, "/e"))(t), "leader after %q", cause)
				return result
			})
			cancel()

			assert.ErrorIs(t, err, cause, "result of Run after work returned %v", result)
			if result != nil {
				assert.ErrorIs(t, err, result, "result of Run after %q", cause)
			}
			require.NoError(t, next.awaitLeadership(t).Release(t.Context()), "Release by the next leader")
		}
	}
}

func TestRunLeavesElectionWhenCanceledWhileWaiting(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := dial(t, servers)
	defer startCandidate(t, servers, "a", c).awaitLeadership(t).Release(t.Context())

	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error, 1)
	go func() {
		result <- election.Run(ctx, c, "/e", "b", func(context.Context, int64) error { return errWork })
	}()
	testwait.Until(t, "b has joined the election", func() bool { return len(candidates(t, c)) == 2 })

	cancel()
	err := <-result
	assert.ErrorIs(t, err, context.Canceled, "result of Run")
	assert.NotErrorIs(t, err, errWork, "result of Run, which must not call work")

	observer := dial(t, servers)
	testwait.Until(t, "b has left the election", func() bool { return len(candidates(t, observer)) == 1 })
}

func TestRunCancelsAndFencesWorkAfterLoss(t *testing.T) {
	server := testzk.First(clustertest.Start(t, 1))
	observer, proxy := dial(t, server), wiretest.NewProxy(t, server)
	for loss, lose := range map[string]func(*ops.Conn){
		"session expiry": func(c *ops.Conn) {
			proxy.Close() // keeps c from resuming the session before it is closed
			defer proxy.Open()
			resume := wire.ConnectRequest{SessionID: c.SessionID(), Password: c.Password(), Timeout: int32(c.SessionTimeout().Milliseconds())}
			other := must.Get(wiretest.Dial(t, server))(t)
			require.NoError(t, other.Hello(resume), "resume the leader's session")
			other.Send(wire.OpCloseSession, nil)
			other.Closed()
		},
		"znode deletion": func(c *ops.Conn) { require.NoError(t, recipes.Break(t.Context(), observer, candidates(t, c)[0])) },
	} {
		c := dial(t, proxy.Addr)

		err := election.Run(t.Context(), c, "/e", "a", func(term context.Context, _ int64) error {
			lose(c)
			awaitEndOfTerm(term, t)
			testwait.Until(t, "the leader's znode is gone", func() bool { return len(candidates(t, observer)) == 0 })
			_, err := observer.Create(context.WithoutCancel(term), "/late", nil, ops.CreateOptions{})
			assert.ErrorIs(t, err, ops.ErrFenced, "write after %s", loss)
			return term.Err()
		})
		assert.ErrorIs(t, err, runner.ErrNoLease, "result of Run after %s", loss)
	}
}

// A leader that is cut off receives no events, so only its lease can end the term.
func TestRunReturnsWhileServersAreUnreachable(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	proxy := wiretest.NewProxy(t, clustertest.Start(t, 1))
	c := testzk.Dial(t, proxy.Addr, 4*time.Second)
	err := election.Run(t.Context(), c, "/e", "a", func(term context.Context, _ int64) error {
		proxy.Close()
		proxy.Sever()
		awaitEndOfTerm(term, t)
		return nil
	})
	assert.ErrorIs(t, err, runner.ErrNoLease, "result of Run")
}

func TestResignDoesNothingInEmptyElection(t *testing.T) {
	c := dial(t, clustertest.Start(t, 1))
	leader := must.Get(election.Current(t.Context(), c, "/e"))(t)
	for _, now := range []bool{false, true} {
		assert.NoError(t, election.Resign(t.Context(), c, leader, now, now), "Resign with now and try set to %v", now)
	}
}
