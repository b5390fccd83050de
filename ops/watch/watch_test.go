package watch_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

var dial = testzk.Dial

// testWatcher wraps a Watcher and exposes its current session.
type testWatcher struct {
	*watch.Watcher

	t    testing.TB
	ctx  context.Context
	conn *ops.Conn
	seen int64 // the minimum zxid that the Watcher requested for conn
}

func open(t testing.TB, servers string, opts watch.Options) *testWatcher {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	s := &testWatcher{t: t, ctx: ctx}
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		c, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, Seen: seen})
		s.conn, s.seen = c, seen
		return c, err
	}

	w, err := watch.Open(ctx, dial, opts)
	require.NoError(t, err)
	t.Cleanup(func() {
		w.Close()
		cancel()
	})
	s.Watcher = w
	return s
}

// describe formats an event's kind, path and flags.
func describe(e watch.Event) string {
	s := string(e.Kind) + " " + e.Path
	for _, mark := range []struct {
		is   bool
		text string
	}{{e.Synthetic, " synthetic"}, {e.Coalesced, " coalesced"}} {
		if mark.is {
			s += mark.text
		}
	}
	return s
}

// expect checks that the next events are exactly those in want, and returns them.
func (w *testWatcher) expect(want ...string) (events []watch.Event) {
	w.t.Helper()
	var got []string
	for len(got) < len(want) {
		next, err := w.Next(w.ctx)
		require.NoError(w.t, err, "Next after the events %q, want %q", got, want)
		for _, e := range next {
			got = append(got, describe(e))
		}
		events = append(events, next...)
	}

	require.Equal(w.t, want, got, "events from Next")
	return events
}

// The root znode is a special case, because its czxid is zero. The test covers a watcher that is running during the
// change, and a watcher that resumes from saved state.
func TestWatchReportsChangesToTheRootZnode(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	set := func(value string) {
		t.Helper()
		must.Get(c.Set(ctx, "/", []byte(value), ops.Any))(t)
		catchUp(t, servers)
	}

	for _, opts := range []watch.Options{{}, {Recursive: true}, {Recursive: true, Values: true}} {
		t.Run(fmt.Sprintf("recursive %v values %v", opts.Recursive, opts.Values), func(t *testing.T) {
			opts.Paths = []string{"/"}
			s := open(t, servers, opts)

			set("seen")
			s.expect("changed /")

			opts.State = s.State()
			s.Close()
			set("")
			open(t, servers, opts).expect("gap ", "changed / synthetic")
		})
	}
}

// TestRecursiveWatchReportsEachCreateUpdateAndDelete starts watching before the subtree exists, and checks the event
// for each change.
func TestRecursiveWatchReportsEachCreateUpdateAndDelete(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true})
	create := func(p, v string) { must.Get(c.Create(ctx, p, []byte(v), ops.CreateOptions{}))(t) }

	create("/apple", "")
	create("/app", "1")
	e := s.expect("created /app")[0]
	assert.Equal(t, "1", string(e.Data), "creation event: Data")
	assert.Zero(t, e.Stat.Version, "creation event: Version")
	assert.Equal(t, e.Stat.Czxid, e.Zxid, "creation event: Zxid")
	assert.NotZero(t, e.Zxid, "creation event: Zxid")

	create("/app/a", "x")
	s.expect("created /app/a")
	create("/app/a/b", "y")
	s.expect("created /app/a/b")

	stat := must.Get(c.Set(ctx, "/app/a/b", []byte("z"), ops.Any))(t)
	e = s.expect("changed /app/a/b")[0]
	assert.Equal(t, "z", string(e.Data), "change event: Data")
	assert.Equal(t, "y", string(e.Before), "change event: Before")
	assert.Equal(t, int32(1), e.Stat.Version, "change event: Version")
	assert.Equal(t, stat.Mzxid, e.Zxid, "change event: Zxid")

	require.NoError(t, c.Delete(ctx, "/app/a/b", ops.Any))
	e = s.expect("deleted /app/a/b")[0]
	assert.Equal(t, "z", string(e.Before), "old value in the deletion event")

	var current []string
	for z := range s.All() {
		current = append(current, fmt.Sprintf("%s=%s %d", z.Path, z.Data, z.Stat.NumChildren))
	}
	assert.Equal(t, []string{"/app=1 1", "/app/a=x 0"}, current, "cached znodes")

	must.Get(c.Remove(ctx, "/app", ops.RemoveOptions{Recursive: true}))(t)
	s.expect("deleted /app/a", "deleted /app")

	create("/app", "2")
	s.expect("created /app")
}

// A non-recursive watch reports changes to the znode's value and child list, but not to the children's values.
func TestNonRecursiveWatchReportsDataAndChildList(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	must.Get(c.Create(ctx, "/app/old", nil, ops.CreateOptions{Parents: true}))(t)

	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Initial: true})
	s.expect("created /app synthetic")

	must.Get(c.Create(ctx, "/app/new", nil, ops.CreateOptions{}))(t)
	e := s.expect("children /app")[0]
	assert.Equal(t, []string{"new"}, e.Added, "event for the added child: Added")
	assert.Nil(t, e.Removed, "event for the added child: Removed")
	assert.Equal(t, int32(2), e.Stat.NumChildren, "event for the added child: NumChildren")

	must.Get(c.Set(ctx, "/app/new", nil, ops.Any))(t) // changing a child's value must not produce an event
	require.NoError(t, c.Delete(ctx, "/app/old", ops.Any))
	e = s.expect("children /app")[0]
	assert.Equal(t, []string{"old"}, e.Removed, "event for the removed child: Removed")
	assert.Nil(t, e.Added, "event for the removed child: Added")

	must.Get(c.Set(ctx, "/app", nil, ops.Any))(t)
	s.expect("changed /app")
}

// While no events are being read, the test updates one znode five times, and creates and deletes another. The
// resulting events must be marked as coalesced.
func TestEventThatCombinesSeveralChangesIsMarkedAsCoalesced(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	must.Get(c.Create(ctx, "/app/a", nil, ops.CreateOptions{Parents: true}))(t)
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true})

	for range 5 {
		must.Get(c.Set(ctx, "/app/a", nil, ops.Any))(t)
	}
	must.Get(c.Create(ctx, "/app/brief", nil, ops.CreateOptions{}))(t)
	require.NoError(t, c.Delete(ctx, "/app/brief", ops.Any))
	require.NoError(t, s.conn.Sync(ctx, "/app")) // all events arrive before the reply to Sync

	brief := []string{"created /app/brief coalesced", "deleted /app/brief coalesced"}
	if !hasPersistentWatches(t, s.conn) {
		brief = []string{"children /app coalesced"}
	}
	events := s.expect(append(brief, "changed /app/a coalesced")...)
	assert.Equal(t, int32(5), events[len(events)-1].Stat.Version, "version in the coalesced event")
}

// hasPersistentWatches reports whether the server supports the addWatch request.
func hasPersistentWatches(t *testing.T, c *ops.Conn) bool {
	t.Helper()
	return must.Get(c.Tail(t.Context(), []string{"/nowhere"}, false))(t).Stays()
}

// catchUp waits until every server has applied all committed writes.
func catchUp(t testing.TB, servers string) {
	t.Helper()
	for server := range strings.SplitSeq(servers, ",") {
		require.NoError(t, dial(t, server).Sync(t.Context(), "/"))
	}
}

// TestWatchReportsInterruptionAndMissedChangesAfterReconnect changes znodes after the watcher has lost its
// connection or its session.
func TestWatchReportsInterruptionAndMissedChangesAfterReconnect(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	for _, p := range []string{"/app", "/app/changed", "/app/deleted", "/app/same", "/app/again"} {
		must.Get(c.Create(ctx, p, nil, ops.CreateOptions{}))(t)
	}

	for _, end := range []string{"connection", "session"} {
		t.Run(end, func(t *testing.T) {
			s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true})

			if end == "session" {
				require.NoError(t, s.conn.SessionHandle().End(ctx))
				<-s.conn.Lost()
			} else {
				s.conn.Cut()
			}

			must.Get(c.Set(ctx, "/app/changed", nil, ops.Any))(t)
			must.Get(c.Set(ctx, "/app/changed", nil, ops.Any))(t)
			for _, p := range []string{"/app/deleted", "/app/again"} {
				require.NoError(t, c.Delete(ctx, p, ops.Any))
			}
			must.Get(c.Create(ctx, "/app/again", nil, ops.CreateOptions{}))(t)
			must.Get(c.Create(ctx, "/app/new", nil, ops.CreateOptions{}))(t)
			must.Get(c.Create(ctx, "/app/new/below", nil, ops.CreateOptions{}))(t)
			catchUp(t, servers)

			events := s.expect("gap ", "deleted /app/deleted synthetic", "deleted /app/again synthetic", "changed /app/changed synthetic coalesced",
				"created /app/again synthetic", "created /app/new synthetic", "created /app/new/below synthetic")
			g := events[0]
			assert.NotZero(t, g.After.Zxid, "gap %+v must span the missed change: Zxid", g)
			assert.Greater(t, g.Zxid, g.After.Zxid, "gap %+v must span the missed change: Zxid", g)
			assert.False(t, g.After.Time.IsZero(), "gap %+v must span the missed change", g)
			assert.LessOrEqual(t, events[3].Zxid, g.Zxid, "gap %+v must span the missed change: Zxid", g)
			assert.Greater(t, events[3].Zxid, g.After.Zxid, "gap %+v must span the missed change: Zxid", g)

			must.Get(c.Set(ctx, "/app/same", nil, ops.Any))(t)
			s.expect("changed /app/same")

			must.Get(c.Create(ctx, "/app/deleted", nil, ops.CreateOptions{}))(t)
			must.Get(c.Remove(ctx, "/app/new", ops.RemoveOptions{Recursive: true}))(t)
		})
	}
}

// A server that is read-only or has local sessions enabled can accept a new session while lagging behind the leader.
// The watcher must therefore ask for a server that has reached the zxid of the last reported event.
func TestWatcherAvoidsLaggingServersAfterSessionLoss(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c, ctx := dial(t, servers), t.Context()
	must.Get(c.Create(ctx, "/app", nil, ops.CreateOptions{}))(t)
	s := open(t, servers, watch.Options{Paths: []string{"/app"}})

	must.Get(c.Set(ctx, "/app", nil, ops.Any))(t)
	reported := s.expect("changed /app")[0].Zxid

	must.Get(c.Set(ctx, "/app", nil, ops.Any))(t)
	// End the session before the watcher has processed the second change.
	require.NoError(t, errors.Join(s.conn.Sync(ctx, "/"), s.conn.SessionHandle().End(ctx)))
	<-s.conn.Lost()

	s.expect("gap ", "changed /app synthetic")
	assert.GreaterOrEqual(t, s.seen, reported, "minimum zxid requested for the new session")
}

// Recent ZooKeeper versions send no watch events for znodes that the client may not read. The watcher must discover
// such a znode when it rereads the tree after a reconnect.
func TestWatchReportsUnreadableZnodeAfterReconnect(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	must.Get(c.Create(ctx, "/app/a", nil, ops.CreateOptions{Parents: true}))(t)
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true})

	must.Get(c.Create(ctx, "/app/secret", nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}}))(t)
	catchUp(t, servers)
	s.conn.Cut()
	for {
		events, err := s.Next(s.ctx)
		require.NoError(t, err)
		if slices.ContainsFunc(events, func(e watch.Event) bool { return e.Kind == watch.Denied && e.Path == "/app/secret" }) {
			break
		}
	}

	must.Get(c.Set(ctx, "/app/a", nil, ops.Any))(t)
	s.expect("changed /app/a")

	_, err := watch.Open(ctx, func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, Seen: seen})
	}, watch.Options{Paths: []string{"/app/secret"}})
	assert.ErrorIs(t, err, ops.ErrNoAuth, "Open with an unreadable root")

	assert.NoError(t, c.Delete(ctx, "/app/secret", ops.Any), "Delete /app/secret") // delete the unreadable znode here, because the automatic test cleanup cannot list it
}
