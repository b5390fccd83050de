package watch_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/ops/wire"
)

// Short names for what every test here uses.
const patience = clustertest.Patience

var dial = clustertest.Dial

// subject is a Watcher, and the session that it has at the moment.
type subject struct {
	*watch.Watcher

	t    testing.TB
	ctx  context.Context
	conn *ops.Conn
	seen int64 // the transaction that the servers of conn had to have
}

func open(t testing.TB, servers string, opts watch.Options) *subject {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	s := &subject{t: t, ctx: ctx}
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		c, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: 30 * time.Second, Seen: seen})
		s.conn, s.seen = c, seen
		return c, err
	}
	w, err := watch.Open(ctx, dial, opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		w.Close()
		cancel()
	})
	s.Watcher = w
	return s
}

// told describes an event in a word or two.
func told(e watch.Event) string {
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

// expectAny waits for a number of events of any kind but a change of children.
func (s *subject) expectAny(n int) (events []watch.Event) {
	s.t.Helper()
	for len(events) < n {
		next, err := s.Next(s.ctx)
		if err != nil {
			s.t.Fatalf("%v after %+v", err, events)
		}
		events = append(events, slices.DeleteFunc(next, func(e watch.Event) bool { return e.Kind == watch.Children })...)
	}
	return events
}

// expect waits for events, and for no others between them.
func (s *subject) expect(want ...string) (events []watch.Event) {
	s.t.Helper()
	var got []string
	for len(got) < len(want) {
		next, err := s.Next(s.ctx)
		if err != nil {
			s.t.Fatalf("%v after %q, want %q", err, got, want)
		}
		for _, e := range next {
			got = append(got, told(e))
		}
		events = append(events, next...)
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("told\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return events
}

func check[T any](t testing.TB) func(v T, err error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// TestWatchOfTheRoot follows the root, which no transaction has created, and goes on from a State.
func TestWatchOfTheRoot(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	set := func(value string) {
		t.Helper()
		check[ops.Stat](t)(c.Set(ctx, "/", []byte(value), ops.Any))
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

// TestWatchFollowsASubtree follows a subtree from before its root is made, one step at a time.
func TestWatchFollowsASubtree(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true})
	create := func(p, v string) { check[string](t)(c.Create(ctx, p, []byte(v), ops.CreateOptions{})) }

	create("/apple", "")
	create("/app", "1")
	e := s.expect("created /app")[0]
	if string(e.Data) != "1" || e.Stat.Version != 0 || e.Zxid != e.Stat.Czxid || e.Zxid == 0 {
		t.Errorf("%+v", e)
	}
	create("/app/a", "x")
	s.expect("created /app/a")
	create("/app/a/b", "y")
	s.expect("created /app/a/b")
	stat := check[ops.Stat](t)(c.Set(ctx, "/app/a/b", []byte("z"), ops.Any))
	e = s.expect("changed /app/a/b")[0]
	if string(e.Data) != "z" || string(e.Before) != "y" || e.Stat.Version != 1 || e.Zxid != stat.Mzxid {
		t.Errorf("%+v", e)
	}
	if err := c.Delete(ctx, "/app/a/b", ops.Any); err != nil {
		t.Fatal(err)
	}
	if e = s.expect("deleted /app/a/b")[0]; string(e.Before) != "z" {
		t.Errorf("%+v", e)
	}
	var there []string
	for z := range s.All() {
		there = append(there, fmt.Sprintf("%s=%s %d", z.Path, z.Data, z.Stat.NumChildren))
	}
	if want := []string{"/app=1 1", "/app/a=x 0"}; !slices.Equal(there, want) {
		t.Errorf("%q, want %q", there, want)
	}
	if _, err := c.Remove(ctx, "/app", ops.RemoveOptions{Recursive: true}); err != nil {
		t.Fatal(err)
	}
	s.expect("deleted /app/a", "deleted /app")
	create("/app", "2")
	s.expect("created /app")
}

// TestWatchOfDataAndNames follows a znode without what is below it: its data, and the names there.
func TestWatchOfDataAndNames(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	check[string](t)(c.Create(ctx, "/app/old", nil, ops.CreateOptions{Parents: true}))
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Initial: true})
	s.expect("created /app synthetic")
	check[string](t)(c.Create(ctx, "/app/new", nil, ops.CreateOptions{}))
	if e := s.expect("children /app")[0]; !slices.Equal(e.Added, []string{"new"}) || e.Removed != nil || e.Stat.NumChildren != 2 {
		t.Errorf("%+v", e)
	}
	check[ops.Stat](t)(c.Set(ctx, "/app/new", nil, ops.Any)) // not watched
	if err := c.Delete(ctx, "/app/old", ops.Any); err != nil {
		t.Fatal(err)
	}
	if e := s.expect("children /app")[0]; !slices.Equal(e.Removed, []string{"old"}) || e.Added != nil {
		t.Errorf("%+v", e)
	}
	check[ops.Stat](t)(c.Set(ctx, "/app", nil, ops.Any))
	s.expect("changed /app")
}

// TestCoalescedChangesAreMarked changes a znode several times while no events are read, and makes another one that is
// gone again: what runs together is marked.
func TestCoalescedChangesAreMarked(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	check[string](t)(c.Create(ctx, "/app/a", nil, ops.CreateOptions{Parents: true}))
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true})
	for range 5 {
		check[ops.Stat](t)(c.Set(ctx, "/app/a", nil, ops.Any))
	}
	check[string](t)(c.Create(ctx, "/app/brief", nil, ops.CreateOptions{}))
	if err := c.Delete(ctx, "/app/brief", ops.Any); err != nil {
		t.Fatal(err)
	}
	if err := s.conn.Sync(ctx, "/app"); err != nil { // behind all the events
		t.Fatal(err)
	}
	brief := []string{"created /app/brief coalesced", "deleted /app/brief coalesced"}
	if !stays(t, s.conn) {
		brief = []string{"children /app coalesced"}
	}
	events := s.expect(append(brief, "changed /app/a coalesced")...)
	if e := events[len(events)-1]; e.Stat.Version != 5 {
		t.Errorf("%+v", e)
	}
}

// TestSubtreeMadeAgainBetweenTwoLooks deletes a subtree and makes it again between two looks.
func TestSubtreeMadeAgainBetweenTwoLooks(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	create := func() {
		for _, p := range []string{"/app/a", "/app/a/b", "/app/a/b/c"} {
			check[string](t)(c.Create(ctx, p, nil, ops.CreateOptions{Parents: true}))
		}
	}
	create()
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true})
	check[int](t)(c.Remove(ctx, "/app/a", ops.RemoveOptions{Recursive: true}))
	create()
	if err := s.conn.Sync(ctx, "/app"); err != nil { // behind all the events
		t.Fatal(err)
	}
	var got []string
	for _, e := range s.expectAny(6) {
		got = append(got, string(e.Kind)+" "+e.Path)
	}
	if want := []string{
		"deleted /app/a/b/c", "deleted /app/a/b", "deleted /app/a", "created /app/a", "created /app/a/b", "created /app/a/b/c",
	}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	for _, p := range []string{"/app", "/app/a", "/app/a/b"} {
		if z, ok := s.Get(p); !ok || z.Stat.NumChildren != 1 {
			t.Errorf("%s: %+v %v", p, z, ok)
		}
	}
}

// stays reports whether the servers know addWatch.
func stays(t *testing.T, c *ops.Conn) bool {
	t.Helper()
	return check[*ops.Tail](t)(c.Tail(t.Context(), []string{"/nowhere"}, false)).Stays()
}

// catchUp waits until every server has applied all that was written.
func catchUp(t testing.TB, servers string) {
	t.Helper()
	for server := range strings.SplitSeq(servers, ",") {
		if err := dial(t, server).Sync(t.Context(), "/"); err != nil {
			t.Fatal(err)
		}
	}
}

// TestWatchMovesToAnotherServer moves the watch to another server and changes znodes meanwhile.
func TestWatchMovesToAnotherServer(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	for _, p := range []string{"/app", "/app/changed", "/app/deleted", "/app/same", "/app/again"} {
		check[string](t)(c.Create(ctx, p, nil, ops.CreateOptions{}))
	}
	for _, end := range []string{"connection", "session"} {
		t.Run(end, func(t *testing.T) {
			s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true})
			if end == "session" {
				if err := s.conn.SessionHandle().End(ctx); err != nil {
					t.Fatal(err)
				}
				<-s.conn.Lost()
			} else {
				s.conn.Cut()
			}
			check[ops.Stat](t)(c.Set(ctx, "/app/changed", nil, ops.Any))
			check[ops.Stat](t)(c.Set(ctx, "/app/changed", nil, ops.Any))
			for _, p := range []string{"/app/deleted", "/app/again"} {
				if err := c.Delete(ctx, p, ops.Any); err != nil {
					t.Fatal(err)
				}
			}
			check[string](t)(c.Create(ctx, "/app/again", nil, ops.CreateOptions{}))
			check[string](t)(c.Create(ctx, "/app/new", nil, ops.CreateOptions{}))
			check[string](t)(c.Create(ctx, "/app/new/below", nil, ops.CreateOptions{}))
			catchUp(t, servers)
			events := s.expect("gap ", "deleted /app/deleted synthetic", "deleted /app/again synthetic", "changed /app/changed synthetic coalesced",
				"created /app/again synthetic", "created /app/new synthetic", "created /app/new/below synthetic")
			if g := events[0]; g.After.Zxid == 0 || g.Zxid <= g.After.Zxid || g.After.Time.IsZero() || events[3].Zxid > g.Zxid || events[3].Zxid <= g.After.Zxid {
				t.Errorf("gap %+v around %+v", g, events[3])
			}
			check[ops.Stat](t)(c.Set(ctx, "/app/same", nil, ops.Any))
			s.expect("changed /app/same")
			check[string](t)(c.Create(ctx, "/app/deleted", nil, ops.CreateOptions{}))
			check[int](t)(c.Remove(ctx, "/app/new", ops.RemoveOptions{Recursive: true}))
		})
	}
}

// A server that opens local sessions, or a read-only one, may lag behind when it accepts a new session.
func TestNewSessionAvoidsServersBehindAReportedChange(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c, ctx := dial(t, servers), t.Context()
	check[string](t)(c.Create(ctx, "/app", nil, ops.CreateOptions{}))
	s := open(t, servers, watch.Options{Paths: []string{"/app"}})
	check[ops.Stat](t)(c.Set(ctx, "/app", nil, ops.Any))
	reported := s.expect("changed /app")[0].Zxid
	check[ops.Stat](t)(c.Set(ctx, "/app", nil, ops.Any))
	// The session ends with the notice of the second change unread.
	if err := errors.Join(s.conn.Sync(ctx, "/"), s.conn.SessionHandle().End(ctx)); err != nil {
		t.Fatal(err)
	}
	<-s.conn.Lost()
	s.expect("gap ", "changed /app synthetic")
	if s.seen < reported {
		t.Errorf("the change %#x was reported, and a server at %#x would do", reported, s.seen)
	}
}

// TestWatchLosesItsPermission takes the permission to read away while the znode is watched. Newer servers
// send no event to clients that may not read; the watch learns it when it looks again.
func TestWatchLosesItsPermission(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	check[string](t)(c.Create(ctx, "/app/a", nil, ops.CreateOptions{Parents: true}))
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true})
	check[string](t)(c.Create(ctx, "/app/secret", nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}}))
	catchUp(t, servers)
	s.conn.Cut()
	for {
		events, err := s.Next(s.ctx)
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(events, func(e watch.Event) bool { return e.Kind == watch.Denied && e.Path == "/app/secret" }) {
			break
		}
	}
	check[ops.Stat](t)(c.Set(ctx, "/app/a", nil, ops.Any))
	s.expect("changed /app/a")
	_, err := watch.Open(ctx, func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), Seen: seen})
	}, watch.Options{Paths: []string{"/app/secret"}})
	if !errors.Is(err, ops.ErrNoAuth) {
		t.Errorf("a root that may not be read: %v", err)
	}
	if err := c.Delete(ctx, "/app/secret", ops.Any); err != nil { // the next test could not delete it
		t.Error(err)
	}
}
