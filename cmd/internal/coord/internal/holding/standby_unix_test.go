//go:build unix

package holding

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

const (
	testStartLimit = 20 * time.Millisecond
	gaveWay        = "and a standby is waiting: starting; stopping the command"
)

// slowStarter is a candidate whose job fails its checks until isUp is set.
type slowStarter struct {
	recorder
	servers string
	isUp    atomic.Bool
	checks  atomic.Int32
}

// startSlowStarter returns when the candidate leads the election at /e.
func startSlowStarter(t *testing.T, rejoin bool) *slowStarter {
	s := &slowStarter{servers: clustertest.Start(t, 1)}

	onLost := shell("exit 9")
	cand := Candidate{Rejoin: rejoin, OnLost: &onLost, WasSignalled: func() bool { return false }, startLimit: testStartLimit}

	cmd := shell("exec sleep 600")
	cmd.OnWarning = s.record
	cmd.Liveness = &runner.Liveness{Check: s.check, Every: testStartLimit / 2}

	done := make(chan struct{})
	go func() {
		defer close(done)
		r := Request{Kind: recipes.Latch, Resource: Leadership(), Paths: []string{"/e"}}
		cand.Run(t.Context(), s.client(s.servers), &r, cmd)
	}()
	t.Cleanup(func() { <-done })

	s.awaitFailure(t)
	return s
}

func (s *slowStarter) check(context.Context, []string) error {
	s.checks.Add(1)
	if s.isUp.Load() {
		return nil
	}
	return errors.New("starting")
}

// awaitChecks waits for n more checks. Two checks take as long as the first start limit.
func (s *slowStarter) awaitChecks(t *testing.T, n int32) {
	want := s.checks.Load() + n
	testwait.Until(t, "the job is checked", func() bool { return s.checks.Load() >= want })
}

// awaitFailure waits until the leader has seen a check fail, which is certain once the next check has begun.
func (s *slowStarter) awaitFailure(t *testing.T) { s.awaitChecks(t, 2) }

// takeOver joins the election as a standby, and returns when it has become the leader.
func (s *slowStarter) takeOver(t *testing.T) *recipes.Held {
	opts := recipes.LockOptions{Kind: recipes.Latch, Wait: testwait.Timeout}
	held := must.Get(recipes.Acquire(t.Context(), testzk.Dial(t, s.servers), "/e", opts))(t)
	t.Cleanup(held.Stop)
	return held
}

func TestLeaderThatNeverPassesGivesWayOnlyToAStandby(t *testing.T) {
	t.Parallel()

	s := startSlowStarter(t, true)
	s.awaitChecks(t, 30)
	assert.Zero(t, s.count(gaveWay), "terminations without a standby")

	s.takeOver(t)
	testwait.Until(t, "the former leader rejoins", func() bool { return s.count("rejoining the election") == 1 })
	assert.Equal(t, 1, s.count(gaveWay), "terminations with a standby")
	assert.Equal(t, 1, s.count("--on-lost: exit status 9"), "runs of the OnLost hook")
}

func TestStartLimitGrowsWithEachAttempt(t *testing.T) {
	t.Parallel()

	s := startSlowStarter(t, true)
	for _, limit := range []string{"20ms", "80ms", "320ms"} {
		held := s.takeOver(t)
		assert.Equal(t, 1, s.count("within "+limit+", "+gaveWay), "terminations after %s", limit)

		assert.NoError(t, held.Release(t.Context()), "Release")
		s.awaitFailure(t)
	}
}

func TestStandbyDoesNotDisplaceOtherLeaders(t *testing.T) {
	t.Parallel()

	tests := []struct {
		name         string
		rejoin, isUp bool
	}{
		{"a job that has started late", true, true},
		{"a candidate that does not rejoin", false, false},
	}

	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()

			s := startSlowStarter(t, tt.rejoin)
			s.awaitChecks(t, 10)
			s.isUp.Store(tt.isUp)
			s.awaitChecks(t, 3)

			opts := recipes.LockOptions{Kind: recipes.Latch, Wait: 25 * testStartLimit}
			_, err := recipes.Acquire(t.Context(), testzk.Dial(t, s.servers), "/e", opts)
			assert.ErrorIs(t, err, recipes.ErrWaitTimeout, "the standby's Acquire")
			assert.Zero(t, s.count(gaveWay), "terminations")
		})
	}
}
