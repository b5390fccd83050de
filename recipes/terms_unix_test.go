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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// sh runs a script under the lock /j.
func sh(t *testing.T, c *ops.Conn, terms recipes.Terms, script string) (said string, o runner.Outcome, err error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var lines strings.Builder
	o, err = recipes.RunLocked(ctx, c, "/j", recipes.LockOptions{Terms: terms, OnMessage: func(line string) { lines.WriteString(line) }},
		runner.Command{Argv: []string{"sh", "-c", script}})
	return lines.String(), o, err
}

// TestCommandRunsOncePerPeriod: a command that has succeeded does not run again in its period; one that has failed does.
func TestCommandRunsOncePerPeriod(t *testing.T) {
	t.Parallel()
	s := servers(t)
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
		if _, o, err := sh(t, dial(t, s), step.terms, step.script); !errors.Is(err, step.err) || o.Code != step.code {
			t.Errorf("step %d: %+v %v", i, o, err)
		}
	}
	c := dial(t, s)
	if _, err := c.Set(t.Context(), "/j.done", []byte("something else"), ops.Any); err != nil {
		t.Fatal(err)
	}
	if _, _, err := sh(t, c, daily, "true"); !errors.Is(err, recipes.ErrBadData) {
		t.Errorf("%v", err)
	}
}

// TestEachTickSucceedsOnce: the period counts from the first request of a tick, not from the run.
func TestEachTickSucceedsOnce(t *testing.T) {
	t.Parallel()
	c := dial(t, servers(t))
	first := time.Now().Add(-100 * time.Hour)
	for _, step := range []struct {
		what   string
		hour   int
		script string
		err    error
	}{
		{"a job that has waited for long", 0, "true", nil},
		{"a host that has waited through it", 0, "true", recipes.ErrDone},
		{"the next tick fails", 24, "false", nil},
		{"a retry at noon", 36, "true", nil},
		{"a second retry", 37, "true", recipes.ErrDone},
		{"the tick after the retry", 48, "true", nil},
		{"a host that is a tick late", 24, "true", recipes.ErrDone},
	} {
		terms := recipes.Terms{OncePer: 24 * time.Hour, Asked: first.Add(time.Duration(step.hour) * time.Hour)}
		if _, _, err := sh(t, c, terms, step.script); !errors.Is(err, step.err) {
			t.Errorf("%s: %v, want %v", step.what, err, step.err)
		}
	}
}

// TestMigrationRunsOnce: a migration runs until it has succeeded once, however long ago that was.
func TestMigrationRunsOnce(t *testing.T) {
	t.Parallel()
	s := servers(t)
	once := recipes.Terms{Once: true}
	for i, step := range []struct {
		script string
		code   int
		err    error
	}{{"exit 3", 3, nil}, {"exit 0", 0, nil}, {"exit 4", 0, recipes.ErrDone}} {
		if _, o, err := sh(t, dial(t, s), once, step.script); !errors.Is(err, step.err) || o.Code != step.code {
			t.Errorf("step %d: %+v %v", i, o, err)
		}
	}
	c := dial(t, s)
	if _, err := c.Set(t.Context(), "/j.done", []byte(`{"began":"2001-02-03T04:05:06Z","who":"db1:7"}`), ops.Any); err != nil {
		t.Fatal(err)
	}
	if _, _, err := sh(t, c, once, "exit 4"); !errors.Is(err, recipes.ErrDone) || err.Error() != "skipped: the job was done already by db1:7, at 2001-02-03T04:05:06Z" {
		t.Errorf("%v", err)
	}
}

// TestDelayFollowsALostHolder: only the holder after one that was lost waits first.
func TestDelayFollowsALostHolder(t *testing.T) {
	t.Parallel()
	s := servers(t)
	terms := recipes.Terms{Delay: 10 * time.Millisecond}
	for i, step := range []struct{ lost, waits bool }{{false, false}, {true, false}, {false, true}, {false, false}} {
		c := dial(t, s)
		script, runs := "exit 0", filepath.Join(t.TempDir(), "runs")
		if step.lost {
			script = "trap 'exit 0' TERM; : > '" + runs + "'; while :; do sleep 0.01; done"
		}
		var wg sync.WaitGroup
		wg.Go(func() {
			said, o, err := sh(t, c, terms, script)
			if err != nil || o.Lost != step.lost || strings.Contains(said, "was lost") != step.waits {
				t.Errorf("step %d: %+v %v %q", i, o, err, said)
			}
		})
		if step.lost {
			until(t, "its command runs", func() bool { _, err := os.Stat(runs); return err == nil })
			end(t, first(s), c)
		}
		wg.Wait()
	}
	if _, ok, err := dial(t, s).Exists(t.Context(), "/j.held"); ok || err != nil {
		t.Errorf("the mark stays: %v", err)
	}
}

// TestLongCommandIsEnded: a command that takes too long is ended.
func TestLongCommandIsEnded(t *testing.T) {
	t.Parallel()
	s := servers(t)
	for hold := 50 * time.Millisecond; ; hold *= 4 {
		_, o, err := sh(t, dial(t, s), recipes.Terms{MaxHold: hold}, "exec sleep 1000")
		if o == (runner.Outcome{}) && errors.Is(err, recipes.ErrWaitTimeout) && hold < patience {
			continue // the time was over before the command could begin
		}
		if !errors.Is(err, recipes.ErrWaitTimeout) || o.Signal != syscall.SIGTERM {
			t.Errorf("%+v %v", o, err)
		}
		break
	}
	release(t, acquire(t, dial(t, s), "/j"))
}

// TestLockOutlivesAShortCommand: the lock is held for longer than the command runs.
func TestLockOutlivesAShortCommand(t *testing.T) {
	t.Parallel()
	s := servers(t)
	c := dial(t, s)
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan runner.Outcome, 1)
	ended := make(chan struct{})
	go func() {
		o, err := recipes.RunLocked(ctx, dial(t, s), "/j", recipes.LockOptions{Terms: recipes.Terms{MinHold: time.Hour}},
			runner.Command{Argv: []string{"sh", "-c", "exit 3"}, SuspendSignals: func() func() { return func() { close(ended) } }})
		if err != nil {
			t.Error(err)
		}
		done <- o
	}()
	<-ended // Run is over
	if _, err := recipes.Acquire(t.Context(), c, "/j", recipes.LockOptions{Try: true}); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("%v", err)
	}
	stop()
	if o := <-done; o.Code != 3 {
		t.Errorf("%+v", o)
	}
	release(t, acquire(t, c, "/j"))
}

// A failed record of a try stops no command, unless it shows that the lock is lost.
func TestCommandDoesNotStartAfterARecordHasShownTheLoss(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	expire := func(t *testing.T, _, holder *ops.Conn, server string) faultproxy.Fate {
		closeSession(t, server, holder)
		return faultproxy.Fate{Cut: true}
	}
	remove := func(t *testing.T, other, _ *ops.Conn, _ string) faultproxy.Fate {
		for _, name := range children(t, other, "/j") {
			if err := other.DeleteSurely(t.Context(), "/j/"+name); err != nil {
				t.Error(err)
			}
		}
		return faultproxy.Fate{}
	}
	for _, c := range []struct {
		name, record string
		terms        recipes.Terms
		lose         func(t *testing.T, other, holder *ops.Conn, server string) faultproxy.Fate
	}{
		{"expired at the try", "/j.tried", recipes.Terms{OncePer: time.Nanosecond}, expire},
		{"expired at the history", "/j.history", recipes.Terms{History: 3}, expire},
		{"deleted at the try", "/j.tried", recipes.Terms{OncePer: time.Nanosecond}, remove},
		{"deleted at the mark of a delay", "/j.held", recipes.Terms{Delay: time.Nanosecond}, remove},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := clustertest.Start(t, 1)
			other := dial(t, s)
			if _, _, err := sh(t, other, c.terms, "true"); err != nil {
				t.Fatal(err)
			}
			isRecord := func(op wire.MultiOp) bool { return op.Path == c.record || op.Create.Path == c.record }
			for range 10 { // the start of the command races with the lease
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
					// One rule runs at a time, so the holder cannot take its session back while that is being closed.
					Connect: func(*wire.ConnectRequest) *wire.ConnectResponse { return nil },
				})
				holder.Store(dial(t, proxy.Addr))
				_, o, err := sh(t, holder.Load(), c.terms, "true")
				if !errors.Is(err, runner.ErrNoLease) {
					t.Fatalf("the command has started: %+v, %v", o, err)
				}
				if c.terms.Delay > 0 && !errors.Is(err, ops.ErrFenced) {
					t.Fatalf("the error does not say that the mark was refused: %v", err)
				}
			}
		})
	}
}
