//go:build unix

package recipes_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// runScript runs a script under the lock /j.
func runScript(t *testing.T, c *ops.Conn, terms recipes.Terms, script string) (messages string, o runner.Outcome, err error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	var lines strings.Builder
	o, err = recipes.RunLocked(ctx, c, "/j", recipes.LockOptions{Terms: terms, OnMessage: func(line string) { lines.WriteString(line) }},
		runner.Command{Argv: []string{"sh", "-c", script}})
	return lines.String(), o, err
}

// The test checks that a successful command is skipped for the rest of its
// period, while a failed command may run again.
func TestPeriodicJobIsSkippedIfItAlreadySucceededInCurrentPeriod(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	daily := recipes.Terms{OncePer: 24 * time.Hour}
	for i, step := range []struct {
		terms  recipes.Terms
		script string
		code   int
		err    error
	}{
		{daily, "exit 3", 3, nil}, {daily, "exit 0", 0, nil}, {daily, "exit 4", 0, recipes.ErrDone},
		{recipes.Terms{OncePer: time.Millisecond}, "exit 5", 5, nil}, {recipes.Terms{}, "exit 6", 6, nil}, {daily, "exit 7", 0, recipes.ErrDone},
	} {
		_, o, err := runScript(t, dial(t, s), step.terms, step.script)
		assert.ErrorIs(t, err, step.err, "step %v: RunLocked", i)
		assert.Equal(t, step.code, o.Code, "step %v: exit code", i)
	}

	c := dial(t, s)
	_, err := c.Set(t.Context(), "/j.done", []byte("something else"), ops.Any)
	require.NoError(t, err, "Set")
	_, _, err = runScript(t, c, daily, "true")
	assert.ErrorIs(t, err, recipes.ErrBadData, "RunLocked with an invalid success record")
}

// Terms.OncePer limits this job to one successful run every 24 hours. If the run at hour 24 fails and a retry succeeds
// at hour 36, the next run must be allowed at hour 48, not postponed to hour 60.
func TestLateRunDoesNotShiftScheduleOfDailyJob(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	first := time.Now().Add(-100 * time.Hour)
	for _, step := range []struct {
		what   string
		hour   int
		script string
		err    error
	}{
		{"first request, which runs late", 0, "true", nil},
		{"another request made at the same time", 0, "true", recipes.ErrDone},
		{"failure in the second period", 24, "false", nil},
		{"retry in the middle of the second period", 36, "true", nil},
		{"a second retry", 37, "true", recipes.ErrDone},
		{"start of the third period", 48, "true", nil},
		{"late request from the second period", 24, "true", recipes.ErrDone},
	} {
		terms := recipes.Terms{OncePer: 24 * time.Hour, Asked: first.Add(time.Duration(step.hour) * time.Hour)}
		_, _, err := runScript(t, c, terms, step.script)
		assert.ErrorIs(t, err, step.err, "RunLocked: %v", step.what)
	}
}

// nowBeforeClockStep returns what time.Now would have returned just before the wall clock was set forward by
// step. Package time has no way to change the wall clock reading without the monotonic reading.
func nowBeforeClockStep(t *testing.T, step time.Duration) time.Time {
	t.Helper()
	now := time.Now()
	before := now.Add(-step)
	(*struct{ _, monotonic int64 })(unsafe.Pointer(&before)).monotonic += int64(step)
	require.Zero(t, now.Sub(before), "difference of the monotonic readings")
	require.Equal(t, step, now.Round(0).Sub(before), "difference of the wall clock readings")
	return before
}

func TestStepOfTheClientClockDoesNotSkipAPeriodicJob(t *testing.T) {
	t.Parallel()
	c, day := dial(t, startEnsemble(t)), 24*time.Hour
	for _, step := range []struct {
		what  string
		asked time.Time
		err   error
	}{
		{"yesterday, with a step back", nowBeforeClockStep(t, -8*time.Hour).Add(-day), nil},
		{"today, with a step forward", nowBeforeClockStep(t, 8*time.Hour), nil},
		{"today again, with a step back", nowBeforeClockStep(t, -day), recipes.ErrDone},
	} {
		_, _, err := runScript(t, c, recipes.Terms{OncePer: day, Asked: step.asked}, "true")
		assert.ErrorIs(t, err, step.err, "RunLocked: %v", step.what)
	}
}

func TestRecordFromTheFarFutureDoesNotSuspendAPeriodicJob(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		terms  recipes.Terms
		ahead  time.Duration
		script string // the run under the wrong clock
		want   error
	}{
		"success far ahead": {recipes.Terms{OncePer: time.Hour}, 720 * time.Hour, "true", nil},
		"failure far ahead": {recipes.Terms{OncePer: time.Hour}, 720 * time.Hour, "false", nil},
		"within an hour":    {recipes.Terms{OncePer: time.Minute}, 50 * time.Minute, "true", recipes.ErrDone},
		"within the period": {recipes.Terms{OncePer: 24 * time.Hour}, 8 * time.Hour, "true", recipes.ErrDone},
		"once":              {recipes.Terms{Once: true}, 720 * time.Hour, "true", recipes.ErrDone},
	} {
		t.Run(name, func(t *testing.T) {
			c, wrong := dial(t, startEnsemble(t)), test.terms
			wrong.Asked = time.Now().Add(test.ahead)
			_, _, err := runScript(t, c, wrong, test.script)
			require.NoError(t, err, "the run under the wrong clock")
			_, _, err = runScript(t, c, test.terms, "true")
			assert.ErrorIs(t, err, test.want, "the first run under the correct clock")
			_, _, err = runScript(t, c, test.terms, "true")
			assert.ErrorIs(t, err, recipes.ErrDone, "the second run under the correct clock")
		})
	}
}

// TestOnceOptionSkipsCommandAfterItsFirstSuccess checks that with Terms.Once, a command runs until its first success
// and is then skipped forever.
func TestOnceOptionSkipsCommandAfterItsFirstSuccess(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	once := recipes.Terms{Once: true}
	for i, step := range []struct {
		script string
		code   int
		err    error
	}{{"exit 3", 3, nil}, {"exit 0", 0, nil}, {"exit 4", 0, recipes.ErrDone}} {
		_, o, err := runScript(t, dial(t, s), once, step.script)
		assert.ErrorIs(t, err, step.err, "step %v: RunLocked", i)
		assert.Equal(t, step.code, o.Code, "step %v: exit code", i)
	}

	c := dial(t, s)
	_, err := c.Set(t.Context(), "/j.done", []byte(`{"began":"2001-02-03T04:05:06Z","who":"db1:7"}`), ops.Any)
	require.NoError(t, err, "Set")
	_, _, err = runScript(t, c, once, "exit 4")
	assert.ErrorIs(t, err, recipes.ErrDone, "RunLocked with a very old success record")
	assert.EqualError(t, err, "skipped: the job was done already by db1:7, at 2001-02-03T04:05:06Z; to allow another run, delete /j.done", "RunLocked with a very old success record")

	overtake := func() func() { return func() { must.Get(c.Set(t.Context(), "/j.done", []byte("newer"), ops.Any))(t) } }
	held := acquireWith(t, c, "/j", recipes.LockOptions{Terms: recipes.Terms{OncePer: time.Hour}})
	must.Get(held.Run(t.Context(), runner.Command{Argv: []string{"true"}, SuspendSignals: overtake}))(t)
	record, _, err := c.Get(t.Context(), "/j.done")
	require.NoError(t, err, "Get")
	assert.Equal(t, "newer", string(record), "success record that a later holder wrote first")
}

// The test checks that a new holder waits for Terms.Delay only if the
// previous holder lost the lock instead of releasing it.
func TestNewLockHolderDelaysItsCommandIfPreviousHolderLostTheLock(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	terms := recipes.Terms{Delay: 10 * time.Millisecond}
	for i, step := range []struct{ lost, waits bool }{{false, false}, {true, false}, {false, true}, {false, false}} {
		c := dial(t, s)
		script, runs := "exit 0", filepath.Join(t.TempDir(), "runs")
		if step.lost {
			script = "trap 'exit 0' TERM; : > '" + runs + "'; while :; do sleep 0.01; done"
		}
		terms.Once = step.lost // an attempt to record this run as a success would fail

		var wg sync.WaitGroup
		wg.Go(func() {
			messages, o, err := runScript(t, c, terms, script)
			assert.NoError(t, err, "step %v: RunLocked", i)
			assert.Equal(t, step.lost, o.Lost, "step %v: Outcome.Lost", i)
			assert.Equal(t, step.waits, strings.Contains(messages, "was lost"), "step %v: whether %q announces the delay", i, messages)
		})
		if step.lost {
			testwait.Until(t, "the command runs", func() bool { _, err := os.Stat(runs); return err == nil })
			expireSession(t, firstServer(s), c)
		}
		wg.Wait()
	}

	_, ok, err := dial(t, s).Exists(t.Context(), "/j.held")
	assert.False(t, ok, "a clean release must delete the marker /j.held")
	assert.NoError(t, err, "Exists")
}

func TestCommandIsTerminatedIfItHoldsLockLongerThanMaximumTime(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	for hold := 50 * time.Millisecond; ; hold *= 4 {
		_, o, err := runScript(t, dial(t, s), recipes.Terms{MaxHold: hold}, "exec sleep 1000")
		if o == (runner.Outcome{}) && errors.Is(err, recipes.ErrWaitTimeout) && hold < testwait.Timeout {
			continue // MaxHold expired before the command started
		}
		assert.ErrorIs(t, err, recipes.ErrWaitTimeout, "RunLocked")
		assert.Equal(t, syscall.SIGTERM, o.Signal, "signal that terminated the command")
		break
	}
	release(t, acquire(t, dial(t, s), "/j"))
}

func TestLockStaysHeldForMinimumTimeEvenIfCommandExitsEarlier(t *testing.T) {
	t.Parallel()

	s := startEnsemble(t)
	c := dial(t, s)

	ctx, stop := context.WithCancel(t.Context())
	done := make(chan runner.Outcome, 1)
	ended := make(chan struct{})
	holder := dial(t, s)
	go func() {
		o, err := recipes.RunLocked(ctx, holder, "/j", recipes.LockOptions{Terms: recipes.Terms{MinHold: time.Hour}},
			runner.Command{Argv: []string{"sh", "-c", "exit 3"}, SuspendSignals: func() func() { return func() { close(ended) } }})
		assert.NoError(t, err, "RunLocked")
		done <- o
	}()

	<-ended // the command has exited
	_, err := recipes.Acquire(t.Context(), c, "/j", recipes.LockOptions{Try: true})
	assert.ErrorIs(t, err, recipes.ErrBusy, "Acquire during the minimum hold time")

	stop()
	o := <-done
	assert.Equal(t, 3, o.Code, "exit code")
	release(t, acquire(t, c, "/j"))
}

// Run writes bookkeeping znodes before it starts the command. If one of those writes reveals that the lock is lost,
// the command must not start.
func TestCommandDoesNotStartIfLockIsLostDuringSetup(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	expire := func(t *testing.T, _, holder *ops.Conn, server string) faultproxy.Fate {
		closeSession(t, server, holder)
		return faultproxy.Fate{Cut: true}
	}
	remove := func(t *testing.T, other, _ *ops.Conn, _ string) faultproxy.Fate {
		for _, name := range children(t, other, "/j") {
			assert.NoError(t, other.DeleteSurely(t.Context(), "/j/"+name), "DeleteSurely")
		}
		return faultproxy.Fate{}
	}

	for _, c := range []struct {
		name, record string
		terms        recipes.Terms
		lose         func(t *testing.T, other, holder *ops.Conn, server string) faultproxy.Fate
	}{
		{"session expires while recording the attempt", "/j.tried", recipes.Terms{OncePer: time.Nanosecond}, expire},
		{"session expires while writing the history", "/j.history", recipes.Terms{History: 3}, expire},
		{"lock is deleted while recording the attempt", "/j.tried", recipes.Terms{OncePer: time.Nanosecond}, remove},
		{"lock is deleted while writing the delay marker", "/j.held", recipes.Terms{Delay: time.Nanosecond}, remove},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			s := clustertest.Start(t, 1)
			other := dial(t, s)
			_, _, err := runScript(t, other, c.terms, "true")
			require.NoError(t, err)

			isRecord := func(op wire.MultiOp) bool { return op.Path == c.record || op.Create.Path == c.record }
			for range 10 { // repeat, because starting the command races with detecting the loss
				var holder atomic.Pointer[ops.Conn]
				proxy := faultproxy.New(t, s, faultproxy.Rules{
					Request: func(r faultproxy.Request) faultproxy.Fate {
						if slices.ContainsFunc(r.Ops, isRecord) {
							if h := holder.Swap(nil); h != nil {
								return c.lose(t, other, h, s)
							}
						}
						return faultproxy.Fate{}
					},
					// The lock holder must not reconnect while the Request callback is closing the holder's session.
					// This no-op Connect callback delays the reconnection, because the proxy runs only one callback at
					// a time.
					Connect: func(*wire.ConnectRequest) *wire.ConnectResponse { return nil },
				})

				holder.Store(dial(t, proxy.Addr))
				_, o, err := runScript(t, holder.Load(), c.terms, "true")
				require.ErrorIs(t, err, runner.ErrNoLease, "RunLocked must not start the command (outcome %+v)", o)
				if c.terms.Delay > 0 && !errors.Is(err, ops.ErrFenced) {
					t.Fatalf("RunLocked returned %v, want ErrFenced from writing the delay marker", err)
				}
			}
		})
	}
}
