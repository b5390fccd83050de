package watch_test

import (
	"slices"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/ops/wire"
)

// permit sets the permissions of world:anyone on a znode.
func permit(t testing.TB, servers, path string, perms wire.Perm) {
	t.Helper()
	check[ops.Stat](t)(dial(t, servers).SetACL(t.Context(), path, []wire.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any))
	catchUp(t, servers)
}

const unreadable = wire.PermAll &^ wire.PermRead

// until waits for an event, and returns it with all that were told before.
func (s *subject) until(kind watch.Kind, path string) (e watch.Event, before []string) {
	s.t.Helper()
	for {
		events, err := s.Next(s.ctx)
		if err != nil {
			s.t.Fatalf("%v after %q, waiting for %s %s", err, before, kind, path)
		}
		for _, e := range events {
			if e.Kind == kind && e.Path == path {
				return e, before
			}
			before = append(before, told(e))
		}
	}
}

// TestDeletedWhileUnreadable deletes znodes that the watcher may not read any more. The
// servers send no event for them.
func TestDeletedWhileUnreadable(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	for _, p := range []string{"/app", "/app/secret", "/app/secret/below"} {
		check[string](t)(c.Create(ctx, p, []byte("1"), ops.CreateOptions{}))
	}
	for _, opts := range []watch.Options{{Paths: []string{"/app"}, Recursive: true, Values: true}, {Paths: []string{"/app/secret/below"}}} {
		s := open(t, servers, opts)
		permit(t, servers, "/app/secret/below", unreadable)
		if err := c.Delete(ctx, "/app/secret/below", ops.Any); err != nil {
			t.Fatal(err)
		}
		e, _ := s.until(watch.Deleted, "/app/secret/below")
		if !e.Synthetic || !e.Coalesced || e.Stat.DataLength != 1 {
			t.Errorf("%+v", e)
		}
		if _, ok := s.Get("/app/secret/below"); ok {
			t.Error("the watcher still has the znode")
		}
		check[string](t)(c.Create(ctx, "/app/secret/below", []byte("1"), ops.CreateOptions{}))
	}
}

// TestUnreadableAppearsAndOpens creates an unreadable subtree, and then makes it readable.
func TestUnreadableAppearsAndOpens(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	check[string](t)(c.Create(ctx, "/app", nil, ops.CreateOptions{}))
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true})
	hidden := []wire.ACL{{Perms: unreadable, Scheme: "world", ID: "anyone"}}
	for _, p := range []string{"/app/a", "/app/a/b", "/app/a/b/c"} {
		check[string](t)(c.Create(ctx, p, []byte(p), ops.CreateOptions{ACL: hidden}))
	}
	s.until(watch.Denied, "/app/a")
	if got := slices.Collect(s.Denied()); !slices.Equal(got, []string{"/app/a"}) {
		t.Errorf("denied: %q", got)
	}
	for _, p := range []string{"/app/a/b/c", "/app/a/b", "/app/a"} {
		permit(t, servers, p, wire.PermAll)
	}
	if e, _ := s.until(watch.Created, "/app/a/b/c"); string(e.Data) != "/app/a/b/c" {
		t.Errorf("%+v", e)
	}
	if got := slices.Collect(s.Denied()); len(got) > 0 {
		t.Errorf("denied: %q", got)
	}
}

// TestChangedWhileUnreadable changes a znode while it may not be read. When it may be read
// again, the watcher tells its last state.
func TestChangedWhileUnreadable(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	check[string](t)(c.Create(ctx, "/app/a", []byte("old"), ops.CreateOptions{Parents: true}))
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true})
	permit(t, servers, "/app/a", unreadable)
	check[ops.Stat](t)(c.Set(ctx, "/app/a", []byte("new"), ops.Any))
	permit(t, servers, "/app/a", wire.PermAll)
	if e, _ := s.until(watch.Changed, "/app/a"); string(e.Data) != "new" || string(e.Before) != "old" {
		t.Errorf("%+v", e)
	}
}

// TestBelowUnreadable takes away the permission to list a znode whose child is watched, too.
// The child can be read as before, so it is not told as deleted.
func TestBelowUnreadable(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	check[string](t)(c.Create(ctx, "/app/sub/x", []byte("1"), ops.CreateOptions{Parents: true}))
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true})
	permit(t, servers, "/app/sub", unreadable)
	s.conn.Cut()
	check[ops.Stat](t)(c.Set(ctx, "/app/sub/x", []byte("2"), ops.Any))
	catchUp(t, servers)
	if _, before := s.until(watch.Changed, "/app/sub/x"); slices.ContainsFunc(before, func(e string) bool { return e == "deleted /app/sub/x synthetic" }) {
		t.Errorf("told before: %q", before)
	}
	if z, ok := s.Get("/app/sub/x"); !ok || string(z.Data) != "2" {
		t.Errorf("%+v, %v", z, ok)
	}
	permit(t, servers, "/app/sub", wire.PermAll)
}
