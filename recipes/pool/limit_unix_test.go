//go:build unix

package pool

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/runner"
)

// The context of Do expires before the command starts if the worker has to wait for a process.
func TestLimitCountsFromTheStartOfTheCommand(t *testing.T) {
	t.Parallel()

	for name, test := range map[string]struct {
		cause       error // cancels the context of Do just before the command starts
		limit       time.Duration
		sleep, want string
	}{
		"late start":            {errLimit, time.Hour, "0.1", ""},
		"slow command":          {errLimit, 200 * time.Millisecond, "600", "the command took longer than 200ms"},
		"canceled by a wrapper": {context.Canceled, time.Hour, "600", "context canceled"},
	} {
		w := &worker{Limit: test.limit}
		w.Do = func(ctx context.Context, j Job) Ending {
			ctx, cancel := context.WithCancelCause(ctx)
			defer cancel(nil)
			cmd := runner.Command{Argv: []string{"sleep", test.sleep}, IgnoreSignals: true, NoGuard: true}
			cmd.OnStart = func() func(bool, error) {
				cancel(test.cause)
				return func(bool, error) {}
			}
			return Command(cmd)(ctx, j)
		}

		e, _, _ := w.callDo(t.Context(), Job{})
		assert.Equal(t, test.want, e.Why, "%s: failure reason", name)
	}
}

func TestLaterCommandsOfATaskShareItsLimit(t *testing.T) {
	t.Parallel()

	w := &worker{Limit: time.Hour}
	w.Do = func(ctx context.Context, j Job) Ending {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		cmd := runner.Command{Argv: []string{"true"}, IgnoreSignals: true, NoGuard: true}
		Command(cmd)(ctx, j)
		Command(cmd)(ctx, j)

		cmd.OnStart = func() func(bool, error) {
			cancel(errLimit)
			return func(bool, error) {}
		}
		return Command(cmd)(ctx, j)
	}

	e, _, _ := w.callDo(t.Context(), Job{})
	assert.NotZero(t, e.Code, "exit code of the third command, which starts after the timeout")
}

// expiringLease is not lost, but leaves no time to run a command.
type expiringLease struct{ runner.Lease }

func (expiringLease) Deadline() time.Time { return time.Now() }

func TestTaskThatTheLeaseKeepsFromStartingUsesNoAttempt(t *testing.T) {
	t.Parallel()

	c, ctx := testzk.Dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(Submit(ctx, c, "/pool", []Task{{Tries: 1}}))(t)

	calls := 0
	require.NoError(t, Work(ctx, c, "/pool", WorkerOptions{UntilEmpty: true, Do: func(ctx context.Context, j Job) Ending {
		if calls++; calls > 1 {
			return Ending{Code: 1}
		}
		cmd := runner.Command{Argv: []string{"true"}, IgnoreSignals: true, NoGuard: true}
		return Ending{Code: runAttempt(ctx, job.Attempt{Command: cmd, Lease: expiringLease{j.Lease}}).Code}
	}}))

	assert.Equal(t, 2, calls, "calls to Do for one prevented start and one failure")
}
