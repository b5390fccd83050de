//go:build unix

package runner_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/recipes/runner/internal/watchdog"
)

// scriptedLease is the lease of a real session, with a deadline that the test controls.
type scriptedLease struct {
	*lease.Lease
	deadline func() time.Time
}

func (l scriptedLease) Deadline() time.Time { return l.deadline() }

func keepLease(t *testing.T, servers string) *lease.Lease {
	t.Helper()
	l := lease.Keep(testzk.Dial(t, servers, testwait.SessionTimeout), "/", 0)
	t.Cleanup(l.Stop)
	return l
}

func TestWatchdogKillsJobBeforeLeaseDeadline(t *testing.T) {
	t.Parallel()
	const grace = 7 * time.Second
	held := keepLease(t, clustertest.Start(t, 1))
	must.Get(runner.Run(t.Context(), runner.Command{Argv: []string{"true"}, Grace: grace}, held))(t)
	assert.Equal(t, grace, held.Grace(), "grace period of the lease after Run")

	end := time.Now().Add(time.Hour)
	deadline := watchdog.Now() + time.Hour
	times := runner.LeaseDeadlines(scriptedLease{held, func() time.Time { return end }})
	assert.GreaterOrEqual(t, deadline-times.Kill, 50*time.Millisecond, "time from SIGKILL to the deadline")
	assert.InDelta(t, grace.Seconds(), (times.Kill - times.Term).Seconds(), 0.5, "seconds from SIGTERM to SIGKILL")
}

// The owner may be paused right after the start, so the supervisor must not depend on a later renewal.
func TestSupervisorEnforcesTheDeadlineFromTheStartRequest(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 1)
	for name, c := range map[string]runner.Command{"watchdog": {}, "shared watchdog": {IgnoreSignals: true}, "no watchdog": {NoGuard: true}} {
		calls := 0
		held := scriptedLease{keepLease(t, servers), func() time.Time {
			if calls++; calls == 2 { // the first call decides whether the job may start
				return time.Now()
			}
			return time.Now().Add(time.Hour)
		}}

		c.Argv = []string{"sleep", "60"}
		o := must.Get(runner.Run(t.Context(), c, held))(t)
		assert.ErrorIs(t, o.LostErr, runner.ErrUnconfirmed, "%s: reason for the loss of the lease", name)
		assert.NotZero(t, o.Signal, "%s: signal that terminated the command", name)
	}
}

// unreadyLease never gets its full safety margin.
type unreadyLease struct{ fakeLease }

func (*unreadyLease) Ready(context.Context) error { return errTest }

func TestCommandDoesNotStartWithoutSafetyMargin(t *testing.T) {
	t.Parallel()
	_, err := runner.Run(t.Context(), runner.Command{Argv: []string{"true"}}, &unreadyLease{})
	assert.ErrorIs(t, err, runner.ErrNoLease, "Run")
}
