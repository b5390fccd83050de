//go:build unix

package runner_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/runner"
)

var errRefused = errors.New("refused")

// awaitEnd is a job that exits with code 7 once the file "end" exists.
const awaitEnd = `until [ -e end ]; do sleep 0.01; done; exit 7`

// checkedCommand returns a command in a new directory, whose check runs as often as it can. The check's argument
// counts the calls from 0.
func checkedCommand(t *testing.T, check func(n int) error) runner.Command {
	var calls atomic.Int32
	return runner.Command{
		Dir:   t.TempDir(),
		Grace: time.Hour,
		Liveness: &runner.Liveness{
			Check: func(context.Context, []string) error { return check(int(calls.Add(1)) - 1) },
			Every: time.Millisecond,
		},
	}
}

func touch(t *testing.T, c runner.Command, name string) {
	assert.NoError(t, os.WriteFile(filepath.Join(c.Dir, name), nil, 0o600), "creating %s", name)
}

func hasFile(c runner.Command, name string) bool {
	_, err := os.Stat(filepath.Join(c.Dir, name))
	return err == nil
}

func TestLivenessActsOnTheResultsOfTheChecks(t *testing.T) {
	t.Parallel()

	const (
		slow      = "warning: the command has not passed its health check yet, and keeps running: refused"
		unhealthy = "3 health checks in a row failed: refused"
	)
	results := map[byte]error{'p': nil, 'f': errRefused, 'n': probe.ErrNotRun}

	tests := []struct {
		name, script string
		isUnhealthy  bool
		want         []string
	}{
		{"three failures", "pfff", true, []string{"warning: " + unhealthy + "; stopping the command", "lost: " + unhealthy}},
		{"two failures at a time", "ffpffpffp", false, nil},
		{"no pass", "ffffffffff", false, []string{slow}},
		{"slow start", "ffffpffp", false, []string{slow, "the command now passes its health check"}},
		{"checks that cannot run", "pnnnnnnn", false, []string{"warning: the command is not being checked, and keeps running: cannot run the check"}},
	}

	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()

			// After its script, the check repeats the last result until the job has exited.
			var c runner.Command
			c = checkedCommand(t, func(n int) error {
				if n < len(tt.script) {
					return results[tt.script[n]]
				}
				if !tt.isUnhealthy {
					touch(t, c, "end")
				}
				return results[tt.script[len(tt.script)-1]]
			})

			log := make(chan string, 100)
			c.OnMessage = func(line string) { log <- line }
			c.OnWarning = func(line string) { log <- "warning: " + line }
			c.Notify = func(e runner.Event) {
				if e.Event != runner.EventAcquired {
					log <- e.Event + ": " + e.Reason
				}
			}

			o, err := start(t, t.Context(), awaitEnd, c, &fakeLease{}).wait()
			if tt.isUnhealthy {
				assert.ErrorIs(t, err, probe.ErrUnhealthy, "Run")
				assert.False(t, o.Lost, "the lease must not count as lost, so that the caller releases it as usual")
			} else {
				assert.NoError(t, err, "Run")
				assert.Equal(t, 7, o.Code, "exit code of the command")
			}

			var got []string
			for range len(log) {
				got = append(got, <-log)
			}
			assert.Equal(t, tt.want, got, "messages and events")
		})
	}
}

func TestFirstCheckFollowsAnIntervalAndGetsTheJobsEnvironment(t *testing.T) {
	t.Parallel()

	const every = 200 * time.Millisecond
	began := time.Now()
	c := runner.Command{Dir: t.TempDir(), Env: append(os.Environ(), "COLOUR=red")}
	c.Liveness = &runner.Liveness{
		Every: every,
		Check: func(_ context.Context, env []string) error {
			assert.GreaterOrEqual(t, time.Since(began), every, "time until the first check")
			assert.Equal(t, c.Env, env, "environment of the check, which must lack the job's marker")
			touch(t, c, "end")
			return nil
		},
	}

	o := must.Get(start(t, t.Context(), awaitEnd, c, &fakeLease{}).wait())(t)
	assert.Equal(t, 7, o.Code, "exit code of the command")
}

func TestStartingJobIsCheckedOftenWithoutAWarning(t *testing.T) {
	t.Parallel()

	c := checkedCommand(t, func(n int) error {
		if n < probe.FailureLimit {
			return errRefused
		}
		return nil
	})
	c.Liveness.Every = time.Hour
	c.Liveness.OnStartup = func(error) { touch(t, c, "end") }
	c.OnMessage = func(line string) { t.Errorf("Run printed %q", line) }

	o := must.Get(start(t, t.Context(), awaitEnd, c, &fakeLease{}).wait())(t)
	assert.Equal(t, 7, o.Code, "exit code of the command")
}

func TestStartLimitAppliesToAHangingCheck(t *testing.T) {
	t.Parallel()

	isHanging := make(chan struct{})
	c := runner.Command{Dir: t.TempDir()}
	c.Liveness = &runner.Liveness{
		Every: time.Hour,
		Check: func(ctx context.Context, _ []string) error {
			close(isHanging)
			<-ctx.Done()
			return ctx.Err()
		},
		StartLimit: time.Millisecond,
		AwaitStandby: func(context.Context) error {
			<-isHanging
			return nil
		},
	}

	_, err := start(t, t.Context(), awaitEnd, c, &fakeLease{}).wait()
	assert.ErrorIs(t, err, probe.ErrStartTooLong, "Run")
	assert.ErrorIs(t, err, probe.ErrUnhealthy, "Run")
}

func TestJobWithoutLeaseIsNotChecked(t *testing.T) {
	t.Parallel()

	c := checkedCommand(t, func(int) error {
		t.Error("the check ran without a lease")
		return nil
	})
	must.Get(start(t, t.Context(), "sleep 0.1", c, nil).wait())(t)
}

// A service fails its check while it shuts down. The shutdown here lasts for hundreds of intervals.
func TestStoppingJobIsNotUnhealthy(t *testing.T) {
	t.Parallel()

	const (
		slowStop  = `trap 'touch closed; sleep 0.3; exit 0' TERM; echo ready; while :; do sleep 0.01; done`
		leftovers = `echo ready; until [ -e end ]; do sleep 0.01; done; (while kill -0 $$; do sleep 0.01; done; touch closed; sleep 300) &`
	)

	tests := []struct {
		name      string
		script    string
		survivors runner.Survivors
		want      error
	}{
		{"lost lease", slowStop, runner.SurvivorsWarn, nil},
		{"canceled context", slowStop, runner.SurvivorsWarn, context.Canceled},
		{"leftovers that are the service", leftovers, runner.SurvivorsWait, probe.ErrUnhealthy},
	}

	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()

			var c runner.Command
			var hasPassed atomic.Bool
			c = checkedCommand(t, func(int) error {
				if hasFile(c, "closed") {
					return errRefused
				}
				return nil
			})
			c.Liveness.OnStartup = func(err error) { hasPassed.Store(err == nil) }
			c.Survivors = tt.survivors

			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			l := &fakeLease{lost: make(chan struct{}), err: errTest}
			k := start(t, ctx, tt.script, c, l)
			k.expect("ready")
			testwait.Until(t, "a check has passed", hasPassed.Load)

			switch tt.name {
			case "lost lease":
				close(l.lost)
			case "canceled context":
				cancel()
			default:
				touch(t, c, "end")
			}

			_, err := k.wait()
			assert.ErrorIs(t, err, tt.want, "Run")
		})
	}
}

func TestUnhealthyJobThatAlsoLosesItsLeaseIsReportedOnce(t *testing.T) {
	t.Parallel()

	var c runner.Command
	var hasPassed atomic.Bool
	c = checkedCommand(t, func(int) error {
		if hasPassed.Load() && hasFile(c, "ready") {
			return errRefused
		}
		return nil
	})
	c.Liveness.OnStartup = func(err error) { hasPassed.Store(err == nil) }

	events := make(chan string, 100)
	c.Notify = func(e runner.Event) { events <- e.Event }

	l := &fakeLease{lost: make(chan struct{}), err: errTest}
	k := start(t, t.Context(), `trap 'echo stopping' TERM; touch ready; `+awaitEnd, c, l)
	k.expect("stopping")
	close(l.lost)
	touch(t, c, "end")

	o, err := k.wait()
	assert.ErrorIs(t, err, probe.ErrUnhealthy, "Run")
	assert.ErrorIs(t, o.LostErr, errTest, "reason for the loss of the lease")

	var got []string
	for range len(events) {
		got = append(got, <-events)
	}
	assert.Equal(t, []string{runner.EventAcquired, runner.EventLost}, got, "events")
}

func TestChecksWaitForTheEnsembleOnlyAfterAFailure(t *testing.T) {
	t.Parallel()

	proxy := wiretest.NewProxy(t, clustertest.Start(t, 1))
	held := keepLease(t, proxy.Addr)
	caught, free := proxy.Catch(wire.OpSync)

	const passes = 5
	var calls atomic.Int32
	c := checkedCommand(t, func(n int) error {
		calls.Add(1)
		if n < passes {
			return nil
		}
		return errRefused
	})
	k := start(t, t.Context(), awaitEnd, c, held)

	select {
	case <-caught:
	case <-k.done:
		t.Fatalf("Run returned %v without asking the servers", k.err)
	}
	time.Sleep(100 * c.Liveness.Every)
	assert.EqualValues(t, passes+1, calls.Load(), "checks while the servers do not answer")

	free()
	_, err := k.wait()
	require.ErrorIs(t, err, probe.ErrUnhealthy, "Run, for a job that still fails after the outage")
	assert.GreaterOrEqual(t, int(calls.Load()), passes+probe.FailureLimit, "checks until the job was terminated")
}

func TestRunWaitsForTheLastCheck(t *testing.T) {
	t.Parallel()

	var hasReturned atomic.Bool
	c := runner.Command{Dir: t.TempDir()}
	c.Liveness = &runner.Liveness{
		Every: time.Millisecond,
		Check: func(ctx context.Context, _ []string) error {
			touch(t, c, "end")
			<-ctx.Done()
			time.Sleep(50 * time.Millisecond) // like a process that takes time to exit
			hasReturned.Store(true)
			return ctx.Err()
		},
	}

	must.Get(start(t, t.Context(), awaitEnd, c, &fakeLease{}).wait())(t)
	assert.True(t, hasReturned.Load(), "Run returned before its check")
}
