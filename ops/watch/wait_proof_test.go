package watch_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

func conditions(t *testing.T, text string) []watch.Condition {
	return []watch.Condition{must.Get(watch.ParseCondition(text))(t)}
}

func (r *race) wait(opts watch.WaitOptions) error {
	return watch.Wait(r.ctx, func(context.Context, int64) (*ops.Conn, error) { return testzk.Dial(r.t, r.proxy), nil }, opts)
}

// manualDeadline is a context whose deadline passes when the test says so.
type manualDeadline struct{ context.Context }

func withManualDeadline(ctx context.Context) (_ context.Context, expire func()) {
	ctx, cancel := context.WithCancel(ctx)
	return manualDeadline{ctx}, cancel
}

func (c manualDeadline) Err() error {
	if c.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

// TestWaitIsNotFooledByAJobThatKeepsBeingRenamed renames the only job before each read, so that no read finds it.
func TestWaitIsNotFooledByAJobThatKeepsBeingRenamed(t *testing.T) {
	t.Parallel()
	const renames = 60

	for name, opts := range map[string]watch.WaitOptions{
		"gone":        {Patterns: []string{"/r/jobs/*"}, Gone: true},
		"stable":      {Patterns: []string{"/r/jobs/*"}, Gone: true, Stable: time.Microsecond},
		"no children": {Patterns: []string{"/r/job*"}, All: conditions(t, "children=0")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runWithEachMechanism(t, func(t *testing.T, r *race) {
				r.write("create /r/jobs", "create /r/jobs/1")

				var reads atomic.Int32
				r.beforeEachRead(func(faultproxy.Request) {
					if n := reads.Add(1); n < renames {
						r.write(fmt.Sprint("rm /r/jobs/", n), fmt.Sprint("create /r/jobs/", n+1))
					} else if n == renames {
						r.write(fmt.Sprint("rm /r/jobs/", n))
					}
				})

				require.NoError(t, r.wait(opts), "result of the wait")
				assert.GreaterOrEqual(t, reads.Load(), int32(renames), "reads until the wait succeeded")
			})
		})
	}
}

func TestSingleCheckIsNotFooledByARename(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		edits []string
		want  error
	}{
		"renamed": {[]string{"rm /r/a", "create /r/b"}, watch.ErrNotYet},
		"deleted": {[]string{"rm /r/a"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRace(t, true)
			r.write("create /r/a")

			edit := sync.OnceFunc(func() { r.write(c.edits...) })
			r.beforeEachRead(func(request faultproxy.Request) {
				if request.Path == "/r/a" {
					edit()
				}
			})

			assert.ErrorIs(t, r.wait(watch.WaitOptions{Patterns: []string{"/r/*"}, Gone: true, Once: true}), c.want, "result of the wait")
		})
	}
}

func TestSingleCheckDoesNotReconnect(t *testing.T) {
	t.Parallel()
	r := newRace(t, false)
	r.write("create /r/a")

	opts := watch.WaitOptions{Paths: []string{"/r", "/r/a"}, Once: true}
	w := open(t, r.proxy, watch.Options{Paths: opts.Paths})
	w.conn.Cut()
	testwait.Until(t, "the watcher has noticed the loss of its connection", w.IsBehind)

	err := watch.WaitOn(r.ctx, w.Watcher, opts)
	require.ErrorIs(t, err, watch.ErrNotYet, "result of the wait")
	assert.ErrorContains(t, err, "the connection was lost", "result of the wait")
}

// The proxy shows each znode as ready between two writes, as if the znodes took turns in step with the reads.
func TestWaitIsNotFooledByZnodesThatTakeTurns(t *testing.T) {
	t.Parallel()
	const turns = 6 // three batches

	r := newRace(t, true)
	r.write("create /r/a", "create /r/b")

	var reads atomic.Int32
	showReady := func(reply []byte) []byte { return bytes.Replace(reply, []byte("later"), []byte("ready"), 1) }
	r.proxy = faultproxy.New(t, r.proxy, faultproxy.Rules{Request: func(request faultproxy.Request) faultproxy.Fate {
		if request.Op != wire.OpGetData || !strings.HasPrefix(request.Path, "/r/") {
			return faultproxy.Fate{}
		}

		value := "later"
		if reads.Add(1) > turns {
			value = "ready"
		}
		r.write("set /r/a no", "set /r/b no", "set /r/a "+value, "set /r/b "+value)
		return faultproxy.Fate{Rewrite: showReady}
	}}).Addr

	require.NoError(t, r.wait(watch.WaitOptions{Paths: []string{"/r/a", "/r/b"}, All: conditions(t, "value=ready")}), "result of the wait")
	assert.Greater(t, reads.Load(), int32(turns), "reads until the wait succeeded")
}

// A poll finds nothing new, because it leaves the znodes with notices to the next batch.
func TestWaitDoesNotTakeAPollForAConfirmation(t *testing.T) {
	t.Parallel()
	r := newRace(t, false)
	r.write("create /r/a", "create /r/b")

	for range 20 { // a watcher that has both notices and a poll due chooses at random
		r.write("set /r/a ready", "set /r/b no")

		var w *testWatcher
		w = open(t, r.proxy, watch.Options{
			Paths: []string{"/r/a", "/r/b"}, Values: true,
			OnList: func(context.Context, *ops.Conn, ops.Stat, []string) error {
				if w != nil {
					w.MakePollDue()
				}
				return nil
			},
		})

		r.write("set /r/b loading")
		require.NoError(t, w.conn.Sync(r.ctx, "/"), "Sync")
		swap := sync.OnceFunc(func() { r.write("set /r/a no", "set /r/b ready") })
		r.beforeEachRead(func(faultproxy.Request) { swap() })

		ctx, expire := withManualDeadline(r.ctx)
		opts := watch.WaitOptions{Paths: []string{"/r/a", "/r/b"}, All: conditions(t, "value=ready")}
		opts.OnUnmet = func(condition string) {
			if condition == "/r/a does not satisfy 'value=ready'" {
				expire()
			}
		}

		require.ErrorIs(t, watch.WaitOn(ctx, w.Watcher, opts), watch.ErrNotYet, "result of the wait")
		w.Close()
	}
}

// TestWaitSucceedsUnderConstantWrites writes before each read, so that the watcher never catches up.
func TestWaitSucceedsUnderConstantWrites(t *testing.T) {
	t.Parallel()
	allReady := watch.WaitOptions{Patterns: []string{"/r/*"}, All: conditions(t, "value=ready")}

	for name, c := range map[string]struct {
		opts  watch.WaitOptions
		edits []string
	}{
		"matches are written":     {allReady, []string{"set /r/a ready", "set /r/b ready", "set /r/a ready", "set /r/b ready"}},
		"matches are short-lived": {allReady, []string{"create /r/c ready", "rm /r/c"}},
		"a parent is recreated": {
			watch.WaitOptions{Patterns: []string{"/r/*"}, Paths: []string{"/r/a"}},
			[]string{"rm /r/b/x", "rm /r/b", "create /r/b", "create /r/b/x"},
		},
		"other znodes are short-lived": {
			watch.WaitOptions{Patterns: []string{"/r/*/lock"}, Gone: true},
			[]string{"create /r/c", "rm /r/c"},
		},
		"few children are short-lived": {
			watch.WaitOptions{Patterns: []string{"/r/*"}, All: conditions(t, "children<3")},
			[]string{"create /r/b/y", "rm /r/b/y"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runWithEachMechanism(t, func(t *testing.T, r *race) {
				r.write("create /r/a ready", "create /r/b ready", "create /r/b/x")
				r.beforeEachRead(func(faultproxy.Request) { r.write(c.edits...) })
				assert.NoError(t, r.wait(c.opts), "result of the wait")
			})
		})
	}
}

func TestShortLivedZnodeProvesOnlyWhatIsKnownOfIt(t *testing.T) {
	testkind.Embedded(t, "needs persistent watches")
	t.Parallel()

	for name, c := range map[string]struct {
		opts watch.WaitOptions
		want error
	}{
		"it has matched":      {watch.WaitOptions{Patterns: []string{"/r/*"}}, nil},
		"it had no children":  {watch.WaitOptions{Paths: []string{"/r/a"}, All: conditions(t, "children=0")}, nil},
		"its value was empty": {watch.WaitOptions{Paths: []string{"/r/a"}, All: conditions(t, "value=")}, watch.ErrNotYet},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRace(t, false)
			w := open(t, r.proxy, watch.Options{Paths: c.opts.Paths, Patterns: c.opts.Patterns, Values: true})
			r.write("create /r/a value", "rm /r/a")

			ctx, expire := withManualDeadline(r.ctx)
			c.opts.OnUnmet = secondCall(expire)
			assert.ErrorIs(t, watch.WaitOn(ctx, w.Watcher, c.opts), c.want, "result of the wait")
		})
	}
}

func TestUnreadableAncestorFailsAWaitUnlessItsConditionsHold(t *testing.T) {
	testkind.Embedded(t, withholdsEvents)
	t.Parallel()

	for name, c := range map[string]struct {
		all  []watch.Condition
		want error
	}{
		"any match":   {nil, nil},
		"all matches": {conditions(t, "value=yes"), nil},
		"not yet":     {conditions(t, "value=no"), ops.ErrNoAuth},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRace(t, false)
			opts := watch.WaitOptions{Patterns: []string{"/r/*/ready"}, All: c.all}
			w := open(t, r.proxy, watch.Options{Patterns: opts.Patterns, Values: true})

			r.write("create-hidden /r/a", "create /r/a/ready yes")
			require.NoError(t, w.conn.Sync(r.ctx, "/"), "Sync")
			w.PostponePoll()
			assert.ErrorIs(t, watch.WaitOn(r.ctx, w.Watcher, opts), c.want, "result of the wait")
		})
	}
}

// secondCall returns a function for WaitOptions.OnUnmet that calls f once the wait has processed some events.
func secondCall(f func()) func(string) {
	calls := 0
	return func(string) {
		calls++
		if calls == 2 {
			f()
		}
	}
}

func TestStablePeriodEndsOnlyWithAConnection(t *testing.T) {
	t.Parallel()
	r := newRace(t, false)
	opts := watch.WaitOptions{Paths: []string{"/r"}, Stable: 10 * time.Millisecond}
	require.NoError(t, r.wait(opts), "result of a wait with a connection")

	ctx, expire := withManualDeadline(r.ctx)
	defer expire()

	var dials atomic.Int32
	w := must.Get(watch.Open(r.ctx, func(dialCtx context.Context, _ int64) (*ops.Conn, error) {
		if dials.Add(1) == 1 {
			return testzk.Dial(t, r.proxy), nil
		}
		time.AfterFunc(10*opts.Stable, expire)
		<-dialCtx.Done()
		return nil, dialCtx.Err()
	}, watch.Options{Paths: opts.Paths}))(t)
	defer w.Close()

	w.Close() // the next session never opens
	err := watch.WaitOn(ctx, w, opts)
	require.ErrorIs(t, err, watch.ErrNotYet, "result of a wait without a connection")
	assert.ErrorContains(t, err, "the connection was lost", "result of a wait without a connection")
}

func TestTimeoutOfAStablePeriodMentionsOnlyAReconnectThatRestartedIt(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		reconnects bool
		want       string
	}{
		"reconnect": {true, "condition not met: the conditions have held for less than 1h0m0s since reconnecting"},
		"write":     {false, "condition not met"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRace(t, false)
			opts := watch.WaitOptions{Paths: []string{"/r"}, Stable: time.Hour}
			w := open(t, r.proxy, watch.Options{Paths: opts.Paths})
			if c.reconnects {
				w.Close()
			}
			r.write("set /r new")

			ctx, expire := withManualDeadline(r.ctx)
			opts.OnUnmet = secondCall(expire)
			assert.EqualError(t, watch.WaitOn(ctx, w.Watcher, opts), c.want, "result of the wait")
		})
	}
}
