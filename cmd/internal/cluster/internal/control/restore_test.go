package control

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// A rollback reverts the writes that a client sent through the proxy. It must keep the changes that a directly
// connected client made afterwards.
func TestRollbackKeepsLaterWritesByOtherClients(t *testing.T) {
	t.Parallel()
	b, ctx := newControlClient(t), t.Context()
	defer b.end()
	direct := b.dial(b.call(0, `"op":"up","engine":%q`, clustertest.Engine()).Servers[0].(string))
	defer direct.Close()
	b.create(direct, "/direct-last", "/proxied-last", "/direct-value", "/direct-acl", "/recreated", "/deleted")
	scope := b.call(0, `"op":"open","ensemble":1`)
	b.call(0, `"op":"begin","scope":1,"restore":true`)
	proxied := b.dial(strings.TrimSuffix(scope.Connect, scope.Chroot))

	acls := map[string][]wire.ACL{
		"initial": wire.WorldACL(),
		"proxied": {{Perms: wire.PermAll &^ wire.PermDelete, Scheme: "world", ID: "anyone"}},
		"direct":  {{Perms: wire.PermAll &^ wire.PermCreate, Scheme: "world", ID: "anyone"}},
	}
	overwrite := func(conn *ops.Conn, writer string, paths ...string) {
		for _, path := range paths {
			must.Get(conn.Set(ctx, path, []byte(writer), ops.Any))(b.t)
			must.Get(conn.SetACL(ctx, path, acls[writer], ops.Any))(b.t)
		}
	}

	overwrite(direct, "direct", "/proxied-last")
	overwrite(proxied, "proxied", "/direct-last", "/proxied-last", "/direct-value", "/direct-acl", "/recreated")
	b.create(proxied, "/parent")
	must.Get(proxied.Create(ctx, "/untouched-parent", []byte("proxied"), ops.CreateOptions{ACL: acls["proxied"]}))(b.t)
	require.NoError(t, proxied.Delete(ctx, "/deleted", ops.Any))
	require.NoError(t, direct.Delete(ctx, "/recreated", ops.Any))
	b.create(direct, "/recreated", "/parent/child", "/untouched-parent/child")
	overwrite(direct, "direct", "/direct-last", "/recreated", "/parent")
	must.Get(direct.Set(ctx, "/direct-value", []byte("direct"), ops.Any))(b.t)
	must.Get(direct.SetACL(ctx, "/direct-acl", acls["direct"], ops.Any))(b.t)

	proxied.Close()
	b.call(0, `"op":"close","scope":1`)

	znodes, err := readTree(ctx, direct, ops.ScanOptions{Data: true, ACL: true})
	require.NoError(t, err)
	got := treeSnapshot{}
	for _, v := range znodes {
		got[v.Path] = v
	}

	for path, want := range map[string]struct{ value, acl string }{
		"/direct-last":      {"direct", "direct"},
		"/proxied-last":     {"initial", "initial"},
		"/direct-value":     {"direct", "initial"},
		"/direct-acl":       {"initial", "direct"},
		"/recreated":        {"direct", "direct"},
		"/parent":           {"direct", "direct"},
		"/untouched-parent": {"", "initial"},
	} {
		assert.Equal(t, want.value, string(got[path].Data), "value of %s", path)
		assert.Equal(t, acls[want.acl], got[path].ACL, "ACL of %s", path)
	}
	if _, _, err := direct.Get(ctx, "/deleted"); !errors.Is(err, ops.ErrNoNode) {
		t.Errorf("get /deleted: %v, want it to stay deleted", err)
	}
}
