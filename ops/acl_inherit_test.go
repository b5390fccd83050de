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
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func assertSubtreeHasACL(t *testing.T, c *ops.Conn, root string, want []ops.ACL) {
	t.Helper()
	for v, err := range c.Scan(t.Context(), root, ops.ScanOptions{ACL: true}) {
		require.NoError(t, err, "Scan")
		assert.Equal(t, want, v.ACL, "ACL of %s", v.Path)
	}
}

func TestNewZnodesInheritTheACLOfARestrictedParent(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	c, ctx := testzk.Dial(t, p.Addr), t.Context()
	must.Get(c.Create(ctx, "/private", nil, ops.CreateOptions{ACL: loopbackACL}))(t)
	must.Get(c.Create(ctx, "/open", nil, ops.CreateOptions{}))(t)
	create := func(path string) ops.Op { return ops.CreateOp(path, nil, ops.CreateOptions{}) }

	p.Counts()
	must.Get(c.Create(ctx, "/private/plain", nil, ops.CreateOptions{}))(t)
	must.Get(c.Create(ctx, "/private/a/b/c", nil, ops.CreateOptions{Parents: true}))(t)
	must.Get(c.Create(ctx, "/private/e-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(t)
	must.Get(c.Multi(ctx, []ops.Op{create("/open/m"), create("/private/m"), create("/private/m/child")}))(t)
	assert.Zero(t, p.Counts()[wire.OpSetACL], "ACLs that were corrected after the value was stored")

	assertSubtreeHasACL(t, c, "/private", loopbackACL)
	assertSubtreeHasACL(t, c, "/open", wire.WorldACL())
}

func TestCreateReadsEachParentACLOnce(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	c, ctx := testzk.Dial(t, p.Addr), t.Context()

	p.Counts()
	must.Get(c.Create(ctx, "/a/b/c/d", nil, ops.CreateOptions{Parents: true}))(t)
	counts := p.Counts()
	assert.Equal(t, 4, counts[wire.OpGetACL], "ACLs read for three missing parents")
	assert.Equal(t, 4, counts[wire.OpCreate], "creates for three missing parents")

	must.Get(c.Create(ctx, "/a/e", nil, ops.CreateOptions{Parents: true}))(t)
	assert.Equal(t, 1, p.Counts()[wire.OpGetACL], "ACLs read for an existing parent")

	must.Get(c.Create(ctx, "/a/f", nil, ops.CreateOptions{ACL: wire.WorldACL()}))(t)
	assert.Zero(t, p.Counts()[wire.OpGetACL], "ACLs read for an explicit ACL")
}

// A rival creates the missing parent with a restricted ACL, after the client has found it missing.
func TestCreateInheritsFromAParentThatARivalHasJustCreated(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	p := wiretest.NewProxy(t, server)
	c, rival, ctx := testzk.Dial(t, p.Addr), testzk.Dial(t, server), t.Context()

	p.Counts()
	p.Hold()
	done := make(chan error, 1)
	go func() {
		_, err := c.Create(ctx, "/parent/child", nil, ops.CreateOptions{Parents: true})
		done <- err
	}()
	testwait.Until(t, "the parent's ACL is requested", func() bool { return p.Peek()[wire.OpGetACL] == 1 })

	must.Get(rival.Create(ctx, "/parent", nil, ops.CreateOptions{ACL: loopbackACL}))(t)
	p.Release()
	require.NoError(t, <-done, "Create")
	assertSubtreeHasACL(t, c, "/parent", loopbackACL)
}

// A session without a login creates a lock's path before it has read the parent's ACL. If it then cannot copy that
// ACL, the warning must give the real cause, since nobody has changed the ACL.
func TestWarningNamesTheCauseIfALockPathCannotInherit(t *testing.T) {
	t.Parallel()
	const use = wire.PermAll &^ wire.PermAdmin
	admin := ops.ACL{Perms: wire.PermAll, Scheme: "digest", ID: "admin:x1nq8J5GOJVPY6zgzhtTtA9izLc="}
	local := func(perms wire.Perm) ops.ACL { return ops.ACL{Perms: perms, Scheme: "ip", ID: "127.0.0.1"} }

	for name, tt := range map[string]struct {
		parent []ops.ACL
		want   string
	}{
		"hidden hash":         {[]ops.ACL{local(use), admin}, "the ACL of /locks cannot be copied"},
		"no write permission": {[]ops.ACL{local(use &^ wire.PermWrite)}, "the ACL of /locks would not let this session"},
		"usable ACL":          {[]ops.ACL{local(use)}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var warnings []string
			ctx := t.Context()
			c := must.Get(ops.Dial(ctx, ops.Config{
				Servers:        []string{testzk.First(clustertest.Start(t, 1))},
				SessionTimeout: testwait.SessionTimeout,
				ConnectTimeout: testwait.Timeout,
				OnMessage:      func(line string) { warnings = append(warnings, line) },
			}))(t)
			defer func() { _ = c.Close() }()
			must.Get(c.Create(ctx, "/locks", nil, ops.CreateOptions{ACL: tt.parent}))(t)

			must.Get(c.Recipe("/locks/job").Create(ctx, "/locks/job", nil, ops.CreateOptions{Container: true}))(t)

			if tt.want == "" {
				assert.Empty(t, warnings, "warnings")
				assertSubtreeHasACL(t, c, "/locks", tt.parent)
				return
			}
			require.Len(t, warnings, 1, "warnings")
			assert.Contains(t, warnings[0], "the new znode /locks/job is open to every client: "+tt.want)
		})
	}
}

// A queue push creates its token, deletes it and creates it again in one transaction. A session without a login
// restricts the token afterwards. It cannot do that twice if the inherited ACL lacks the admin permission.
func TestZnodeThatIsCreatedTwiceInheritsItsACLOnce(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	c, ctx := testzk.Dial(t, p.Addr), t.Context()
	noAdmin := []ops.ACL{{Perms: wire.PermAll &^ wire.PermAdmin, Scheme: "ip", ID: "127.0.0.1"}}
	must.Get(c.Create(ctx, "/q", nil, ops.CreateOptions{ACL: noAdmin}))(t)

	create := ops.CreateOp("/q/token", nil, ops.CreateOptions{})
	p.Counts()
	must.Get(c.Recipe("/q").Multi(session.AssumeOpenACL(ctx), []ops.Op{create, ops.DeleteOp("/q/token", ops.Any), create}))(t)

	assert.Equal(t, 1, p.Counts()[wire.OpSetACL], "setACL requests")
	assertSubtreeHasACL(t, c, "/q", noAdmin)
}

// A rival that finds a new parent open creates open znodes below it, and nothing restricts those afterwards. The
// persistent parents of a lock must therefore have their ACL from the start, even if the session has no login.
func TestPersistentParentsOfALockAreNeverOpen(t *testing.T) {
	t.Parallel()
	p := wiretest.NewProxy(t, testzk.First(clustertest.Start(t, 1)))
	c, ctx := testzk.Dial(t, p.Addr), t.Context()
	must.Get(c.Create(ctx, "/private", nil, ops.CreateOptions{ACL: loopbackACL}))(t)

	p.Counts()
	must.Get(c.Recipe("/private/app/lock").Multi(ctx, []ops.Op{
		ops.CreateOp("/private/app", nil, ops.CreateOptions{}),
		ops.CreateOp("/private/app/lock", nil, ops.CreateOptions{Container: true}),
		ops.CreateOp("/private/app/lock/n-", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}),
	}))(t)

	counts := p.Counts()
	assert.Zero(t, counts[wire.OpSetACL], "ACLs that were corrected after the znodes were created")
	assert.Equal(t, 1, counts[wire.OpGetACL], "ACLs read")
	assertSubtreeHasACL(t, c, "/private", loopbackACL)
}
