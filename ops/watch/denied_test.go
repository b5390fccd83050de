package watch_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// setPermissions sets the permissions of world:anyone on a znode.
func setPermissions(t testing.TB, servers, path string, perms wire.Perm) {
	t.Helper()
	must.Get(dial(t, servers).SetACL(t.Context(), path, []wire.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
	catchUp(t, servers)
}

const unreadable = wire.PermAll &^ wire.PermRead

// waitFor waits for an event of the given kind and path. It also returns descriptions of the preceding events.
func (w *testWatcher) waitFor(kind watch.Kind, path string) (e watch.Event, before []string) {
	w.t.Helper()
	for {
		events, err := w.Next(w.ctx)
		require.NoError(w.t, err, "waiting for %s %s after %q", kind, path, before)
		for _, e := range events {
			if e.Kind == kind && e.Path == path {
				return e, before
			}
			before = append(before, describe(e))
		}
	}
}

// The servers send no event when an unreadable znode is deleted, so the watcher has to poll.
func TestWatchDetectsDeletionOfUnreadableZnode(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	for _, p := range []string{"/app", "/app/secret", "/app/secret/below"} {
		must.Get(c.Create(ctx, p, []byte("1"), ops.CreateOptions{}))(t)
	}

	for _, opts := range []watch.Options{{Paths: []string{"/app"}, Recursive: true, Values: true}, {Paths: []string{"/app/secret/below"}}} {
		s := open(t, servers, opts)
		setPermissions(t, servers, "/app/secret/below", unreadable)
		require.NoError(t, c.Delete(ctx, "/app/secret/below", ops.Any))

		e, _ := s.waitFor(watch.Deleted, "/app/secret/below")
		assert.True(t, e.Synthetic, "deletion event: Synthetic")
		assert.True(t, e.Coalesced, "deletion event: Coalesced")
		assert.Equal(t, int32(1), e.Stat.DataLength, "deletion event: DataLength")
		_, ok := s.Get("/app/secret/below")
		assert.False(t, ok, "whether the deleted znode is still cached")

		must.Get(c.Create(ctx, "/app/secret/below", []byte("1"), ops.CreateOptions{}))(t)
	}
}

// TestWatchReportsSubtreeThatBecomesReadable creates an unreadable subtree, and then grants READ permission on it.
func TestWatchReportsSubtreeThatBecomesReadable(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	must.Get(c.Create(ctx, "/app", nil, ops.CreateOptions{}))(t)
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true})

	hidden := []wire.ACL{{Perms: unreadable, Scheme: "world", ID: "anyone"}}
	for _, p := range []string{"/app/a", "/app/a/b", "/app/a/b/c"} {
		must.Get(c.Create(ctx, p, []byte(p), ops.CreateOptions{ACL: hidden}))(t)
	}
	s.waitFor(watch.Denied, "/app/a")
	assert.Equal(t, []string{"/app/a"}, slices.Collect(s.Denied()), "unreadable znodes")

	for _, p := range []string{"/app/a/b/c", "/app/a/b", "/app/a"} {
		setPermissions(t, servers, p, wire.PermAll)
	}
	e, _ := s.waitFor(watch.Created, "/app/a/b/c")
	assert.Equal(t, "/app/a/b/c", string(e.Data), "value in the creation event")
	assert.Empty(t, slices.Collect(s.Denied()), "unreadable znodes after READ was granted")
}

// After a znode loses READ permission, the watcher cannot list its children. A child that remains readable must not
// be reported as deleted.
func TestWatchReportsChildChangesAfterParentBecomesUnreadable(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c, ctx := dial(t, servers), t.Context()
	must.Get(c.Create(ctx, "/app/sub/x", []byte("1"), ops.CreateOptions{Parents: true}))(t)
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true})

	setPermissions(t, servers, "/app/sub", unreadable)
	s.conn.Cut()
	must.Get(c.Set(ctx, "/app/sub/x", []byte("2"), ops.Any))(t)
	catchUp(t, servers)

	_, before := s.waitFor(watch.Changed, "/app/sub/x")
	assert.NotContains(t, before, "deleted /app/sub/x synthetic", "events before the change")
	z, ok := s.Get("/app/sub/x")
	assert.True(t, ok, "Get /app/sub/x: whether the znode is cached")
	assert.Equal(t, "2", string(z.Data), "Get /app/sub/x: Data")

	setPermissions(t, servers, "/app/sub", wire.PermAll)
}

// Without rotation, only the root's ACL version can reveal a change that a recursive ACL mistake has hidden.
func TestWatchRereadsLargeTreeAfterItsRootACLChanges(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 1)
	c, ctx := dial(t, servers), t.Context()
	for i := range 30 {
		must.Get(c.Create(ctx, fmt.Sprint("/app/sub/", i), nil, ops.CreateOptions{Parents: true}))(t)
	}
	s := open(t, servers, watch.Options{Paths: []string{"/app"}, Recursive: true, Values: true, NoRotation: true})

	setPermissions(t, servers, "/app", unreadable)
	setPermissions(t, servers, "/app/sub/9", unreadable)
	must.Get(c.Set(ctx, "/app/sub/9", []byte("new"), ops.Any))(t)
	setPermissions(t, servers, "/app", wire.PermAll)
	setPermissions(t, servers, "/app/sub/9", wire.PermAll)
	must.Get(c.Set(ctx, "/app", []byte("refreshes the cached Stat"), ops.Any))(t)

	e, _ := s.waitFor(watch.Changed, "/app/sub/9")
	assert.Equal(t, "new", string(e.Data), "change event: Data")
}
