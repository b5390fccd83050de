package ops_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// loopbackACL is a restricted ACL that the tests can satisfy without authenticating.
var loopbackACL = []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}}

func createWithACL(t *testing.T, r *ops.Recipe, path string, opts ops.CreateOptions, want []wire.ACL) {
	t.Helper()
	path, err := r.Create(t.Context(), path, nil, opts)
	require.NoError(t, err)
	got, _, err := r.ACL(t.Context(), path)
	assert.NoError(t, err, "ACL of %s", path)
	assert.Equal(t, want, got, "ACL of %s", path)
}

func TestNewQueueZnodesInheritTheCurrentACLOfTheQueue(t *testing.T) {
	t.Parallel()
	c := testzk.Dial(t, clustertest.Start(t, 1))
	r := c.Recipe("/q").Beside("/q.done")
	createWithACL(t, r, "/q/items/a", ops.CreateOptions{Parents: true}, wire.WorldACL())

	must.Get(c.SetACL(t.Context(), "/q", loopbackACL, ops.Any))(t)
	createWithACL(t, r, "/q/items/b-", ops.CreateOptions{Sequential: true}, loopbackACL)
	createWithACL(t, r, "/q.done", ops.CreateOptions{}, loopbackACL)
	createWithACL(t, r, "/q/explicit", ops.CreateOptions{ACL: wire.WorldACL()}, wire.WorldACL())
	createWithACL(t, r, "/quite-another", ops.CreateOptions{}, wire.WorldACL())
}

// To save a round trip, an unauthenticated client sends the request to create a lock znode before it knows the parent's
// ACL. The lock znode must nevertheless end up with the same ACL as its parent.
func TestLockZnodeIsCreatedWithoutWaitingToReadParentACL(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	c := testzk.Dial(t, p.Addr)
	createWithACL(t, c.Recipe("/l"), "/l", ops.CreateOptions{ACL: loopbackACL}, loopbackACL)

	p.Counts()
	p.Hold()
	done := make(chan error, 1)
	go func() {
		_, err := c.Recipe("/l").Create(t.Context(), "/l/n-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true})
		done <- err
	}()
	testwait.Until(t, "the create is sent before any reply", func() bool { return p.Peek()[wire.OpCreate] == 1 })

	p.Release()
	require.NoError(t, <-done)
	got, _, err := c.ACL(t.Context(), "/l/n-0000000000")
	assert.NoError(t, err, "ACL of the lock znode")
	assert.Equal(t, loopbackACL, got, "ACL of the lock znode")
}

// ZooKeeper deletes an empty container znode. Under a world-writable parent, any client could then recreate the znode
// with another ACL, so zooctl creates a persistent znode instead.
func TestLocksDoNotUseContainerZnodesUnderWorldWritableParent(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{p.Addr}, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout, DefaultACL: loopbackACL})
	require.NoError(t, err)
	defer func() { _ = c.Close() }()

	r := c.Recipe("/locks/l")
	createWithACL(t, r, "/locks", ops.CreateOptions{Container: true}, loopbackACL)
	assert.Equal(t, 1, p.Counts()[wire.OpCreate], "persistent znodes created under an open parent")

	createWithACL(t, r, "/locks/l", ops.CreateOptions{Container: true}, loopbackACL)
	assert.Equal(t, 1, p.Counts()[wire.OpCreateContainer], "containers created under a restricted parent")
}

func TestOnlyLockZnodesAreCreatedIfTheRecipesACLIsUnreadable(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	var warnings []string
	warn := func(line string) { warnings = append(warnings, line) }
	c, err := ops.Dial(t.Context(), ops.Config{Servers: []string{server}, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout, OnMessage: warn})
	require.NoError(t, err)
	defer func() { _ = c.Close() }()

	must.Get(c.Create(t.Context(), "/drop", nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermCreate | wire.PermDelete, Scheme: "world", ID: "anyone"}}}))(t)
	_, err = c.Recipe("/drop").Create(t.Context(), "/drop/member", nil, ops.CreateOptions{Ephemeral: true})
	assert.ErrorIs(t, err, ops.ErrNoAuth, "Create of a group member")

	createWithACL(t, c.Recipe("/drop"), "/drop/a", ops.CreateOptions{Ephemeral: true, Sequential: true}, wire.WorldACL())
	assert.Len(t, warnings, 1, "warnings from Create")

	// Delete /drop here, because the automatic test cleanup lacks the permission to list it.
	_, err = c.Multi(t.Context(), []wire.MultiOp{ops.DeleteOp("/drop/a0000000000", ops.Any), ops.DeleteOp("/drop", ops.Any)})
	assert.NoError(t, err, "deleting /drop and its child")
}

func TestEveryRecipeWriteInheritsTheACL(t *testing.T) {
	t.Parallel()
	c, ctx := testzk.Dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(c.Create(ctx, "/r", nil, ops.CreateOptions{ACL: loopbackACL}))(t)
	create := func(name string) []ops.Op { return []ops.Op{ops.CreateOp("/r/"+name, nil, ops.CreateOptions{})} }
	r := c.Recipe("/r")

	must.Get(r.Create(ctx, "/r/Create/with/parents", nil, ops.CreateOptions{Parents: true}))(t)
	must.Get(r.Multi(ctx, create("Multi")))(t)
	require.NoError(t, r.Commit(ctx, create("Commit")), "Commit of one write")
	require.NoError(t, r.Commit(ctx, append(create("Commit1"), create("Commit2")...)), "Commit of two writes")
	_, _, err := r.MultiThenChildren(ctx, create("MultiThenChildren"), "/r")
	require.NoError(t, err, "MultiThenChildren")
	_, _, _, err = r.MultiThenGet(ctx, create("MultiThenGet"), "/r")
	require.NoError(t, err, "MultiThenGet")
	_, _, _, err = r.MultiThenGetW(ctx, create("MultiThenGetW"), "/r")
	require.NoError(t, err, "MultiThenGetW")
	_, _, err = r.CreateThenRead(ctx, create("CreateThenRead"), nil, nil)
	require.NoError(t, err, "CreateThenRead")

	// A new Recipe has no cached ACL, so it corrects this znode afterwards. The fence must not prevent that.
	must.Get(c.Recipe("/r").CreateProtected(ops.Fence(ctx, "/r"), "/r/fenced-", "fenced", nil))(t)

	for v, err := range c.Scan(ctx, "/r", ops.ScanOptions{ACL: true}) {
		require.NoError(t, err, "Scan")
		assert.Equal(t, loopbackACL, v.ACL, "ACL of %s", v.Path)
	}
}
