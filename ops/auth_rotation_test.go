package ops_test

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func aclForPassword(password string) []wire.ACL {
	return []wire.ACL{{Perms: wire.PermAll, Scheme: "digest", ID: ops.DigestID("app", password)}}
}

// dialAndReplacePassword logs in with the password "old", and then stores another one in the password file.
func dialAndReplacePassword(t *testing.T, servers, password string, onMessage ...func(string)) *ops.Conn {
	t.Helper()
	id := ops.Auth{Scheme: "digest", Data: []byte("app:old"), File: filepath.Join(t.TempDir(), "secret")}
	require.NoError(t, os.WriteFile(id.File, id.Data, 0o600))

	config := ops.Config{Servers: strings.Split(servers, ","), Auth: []ops.Auth{id}, ConnectTimeout: testwait.Timeout}
	if len(onMessage) > 0 {
		config.OnMessage = onMessage[0]
	}
	c := must.Get(ops.Dial(t.Context(), config))(t)
	t.Cleanup(func() { c.Close() })

	require.NoError(t, os.WriteFile(id.File, []byte("app:"+password), 0o600))
	return c
}

func TestDeniedRequestSwitchesToTheRotatedPassword(t *testing.T) {
	t.Parallel()
	servers, ctx := clustertest.Start(t, 1), t.Context()
	must.Get(testzk.Dial(t, servers).Create(ctx, "/app", nil, ops.CreateOptions{ACL: aclForPassword("new")}))(t)

	ephemeral := ops.CreateOptions{Ephemeral: true} // the next test on a shared ensemble could not delete a child of /app
	get := func(c *ops.Conn) error { _, _, err := c.Get(ctx, "/app"); return err }
	for name, request := range map[string]func(*ops.Conn) error{
		"get":       get,
		"set":       func(c *ops.Conn) error { _, err := c.Set(ctx, "/app", nil, ops.Any); return err },
		"create":    func(c *ops.Conn) error { _, err := c.Create(ctx, "/app/a", nil, ephemeral); return err },
		"list":      func(c *ops.Conn) error { _, err := c.FreshChildren(ctx, "/app"); return err },
		"heartbeat": func(c *ops.Conn) error { return c.Confirm(ctx, "/app") },
		"bulk": func(c *ops.Conn) error {
			return must.Get(c.ReadAll(ctx, []string{"/", "/app"}, ops.Want{Data: true}))(t)[1].Err
		},
		"concurrent": func(c *ops.Conn) error {
			var all errgroup.Group
			for range 20 {
				all.Go(func() error { return get(c) })
			}
			return all.Wait()
		},
	} {
		c := dialAndReplacePassword(t, servers, "new")
		id := c.SessionID()

		require.NoError(t, request(c), name)
		assert.Equal(t, id, c.SessionID(), "%s: session ID", name)

		must.Get(c.Create(ctx, "/"+name, nil, ops.CreateOptions{ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "auth"}}}))(t)
		acl, _, err := c.ACL(ctx, "/"+name)
		require.NoError(t, err, name)
		assert.Equal(t, aclForPassword("new"), acl, "%s: ACL of a later znode", name)
	}
}

// Servers hide the password hash of a world-readable root from the revoked password, and the client then fills
// in its own hash.
func TestRetriedRecipeZnodeDoesNotAdmitTheRevokedPassword(t *testing.T) {
	t.Parallel()
	c, ctx := dialAndReplacePassword(t, clustertest.Start(t, 1), "new"), t.Context()
	want := append(aclForPassword("new"), wire.ACL{Perms: wire.PermRead, Scheme: "world", ID: "anyone"})
	must.Get(c.Create(ctx, "/app", nil, ops.CreateOptions{ACL: want}))(t)
	must.Get(c.Recipe("/app").Create(ctx, "/app/item", nil, ops.CreateOptions{Ephemeral: true}))(t)
	got, _, err := c.ACL(ctx, "/app/item")
	require.NoError(t, err)
	assert.ElementsMatch(t, want, got, "ACL of the new znode")
}

func TestSessionKeepsItsPasswordIfTheNewOneIsDeniedToo(t *testing.T) {
	t.Parallel()
	servers, ctx := clustertest.Start(t, 1), t.Context()
	var message atomic.Value
	c := dialAndReplacePassword(t, servers, "new", func(line string) { message.Store(line) })
	for _, password := range []string{"old", "new", "other"} {
		must.Get(c.Create(ctx, "/"+password, nil, ops.CreateOptions{ACL: aclForPassword(password)}))(t)
	}

	get := func(c *ops.Conn, path string) error { _, _, err := c.Get(ctx, path); return err }
	assert.ErrorIs(t, get(c, "/other"), ops.ErrNoAuth, "reading a znode that admits neither password")
	assert.Contains(t, message.Load(), "/other", "message after the failed trial")

	for name, c := range map[string]*ops.Conn{"failed trial": c, "unchanged file": dialAndReplacePassword(t, servers, "old")} {
		before := c.Changed()
		assert.ErrorIs(t, get(c, "/other"), ops.ErrNoAuth, "%s: reading a znode that admits neither password", name)
		assert.NoError(t, get(c, "/old"), "%s: reading a znode that admits the old password", name)
		assert.True(t, before == c.Changed(), "%s: the session reconnected, want no reconnect", name)
	}

	assert.NoError(t, get(c, "/new"), "reading a znode that admits the new password after a failed trial")
}

func TestDeniedRequestKeepsTheSessionOnClickHouseKeeper(t *testing.T) {
	t.Parallel()
	keeper, ctx := faultproxy.New(t, testzk.Dial(t, clustertest.Start(t, 1)).Server(), faultproxy.Keeper(false)), t.Context()
	c := dialAndReplacePassword(t, keeper.Addr, "new")
	must.Get(c.Create(ctx, "/other", nil, ops.CreateOptions{ACL: aclForPassword("other")}))(t)
	_, _, err := c.Get(ctx, "/other")
	assert.ErrorIs(t, err, ops.ErrNoAuth, "reading a znode that admits neither password")
	assert.NoError(t, c.Err(), "state of the session")
}
