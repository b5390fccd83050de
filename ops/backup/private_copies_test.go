package backup_test

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

func aclOf(t *testing.T, c *ops.Conn, path string) []ops.ACL {
	t.Helper()
	acl, _, err := c.ACL(t.Context(), path)
	require.NoError(t, err, "reading the ACL of %s", path)
	return acl
}

func dialChroot(t *testing.T, servers, chroot string) *ops.Conn {
	t.Helper()
	cfg := ops.Config{Servers: strings.Split(servers, ","), Chroot: chroot, Auth: []ops.Auth{alice}, SessionTimeout: testwait.SessionTimeout, ConnectTimeout: testwait.Timeout}
	c := must.Get(ops.Dial(t.Context(), cfg))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func TestExportListsOnlyTheACLsThatAreOpenOnPurpose(t *testing.T) {
	servers, c := startWithAuth(t, alice)
	create(t, c, "/open", "")
	create(t, c, "/open/a", "")
	create(t, c, "/open/a/b", "")
	create(t, c, "/private", "", c.Identities()...)
	create(t, c, "/private/a", "", wire.WorldACL()...)
	create(t, c, "/private/a/b", "")

	const open = `"acl":["world:anyone:cdrwa"]`
	own := fmt.Sprintf(`"acl":[%q]`, ops.FormatACL(c.Identities()[0]))
	listedRoot := []string{`{"format":"zooctl-export/1","root":"/private/a"}`, `{"path":"/private/a",` + open + `}`, `{"path":"/private/a/b"}`}
	tests := []struct {
		name, root string
		conn       *ops.Conn
		noACL      bool
		want       []string
	}{
		{"open parent", "/open/a", c, false, []string{`{"format":"zooctl-export/1","root":"/open/a"}`, `{"path":"/open/a"}`, `{"path":"/open/a/b"}`}},
		{"restricted parent", "/private/a", c, false, listedRoot},
		{"unreadable parent", "/private/a", dial(t, servers), false, listedRoot},
		{"restricted root", "/private", c, false, []string{
			`{"format":"zooctl-export/1","root":"/private","explicit_acls":true}`,
			`{"path":"/private",` + own + `}`, `{"path":"/private/a",` + open + `}`, `{"path":"/private/a/b",` + open + `}`,
		}},
		{"NoACL", "/private/a", c, true, []string{`{"format":"zooctl-export/1","root":"/private/a","no_acl":true}`, `{"path":"/private/a"}`, `{"path":"/private/a/b"}`}},
	}
	for _, tt := range tests {
		want := fmt.Sprintf("%s\n{\"end\":%d,\"stable\":true}\n", strings.Join(tt.want, "\n"), len(tt.want)-1)
		assert.Equal(t, want, string(export(t, tt.conn, tt.root, backup.ExportOptions{NoACL: tt.noACL})), "export with %s", tt.name)
	}
}

func TestImportNeverOpensRestrictedZnode(t *testing.T) {
	servers, c := startWithAuth(t, alice)
	create(t, c, "/root", "")
	create(t, c, "/root/app", "saved")
	chrooted := dialChroot(t, servers, "/root")
	file := export(t, chrooted, "/app", backup.ExportOptions{})
	create(t, c, "/app", "", c.Identities()...)
	must.Get(c.SetACL(t.Context(), "/root/app", c.Identities(), ops.Any))(t)

	tests := []struct {
		name string
		conn *ops.Conn
		opts backup.ImportOptions
		want error
	}{
		{"a restore", chrooted, backup.ImportOptions{Path: "/app"}, backup.ErrOpens},
		{"a restore without the chroot", c, backup.ImportOptions{Path: "/root/app"}, backup.ErrOpens},
		{"KeepRestricted", chrooted, backup.ImportOptions{Path: "/app", KeepRestricted: true}, nil},
		{"Ignore.ACL", chrooted, backup.ImportOptions{Path: "/app", Ignore: backup.Ignore{ACL: true}}, nil},
		{"the same path under another chroot", c, backup.ImportOptions{Path: "/app"}, nil},
	}
	for _, tt := range tests {
		must.Get(tt.conn.Set(t.Context(), tt.opts.Path, []byte("changed"), ops.Any))(t)

		tt.opts.Overwrite = true
		_, err := backup.Import(t.Context(), tt.conn, bytes.NewReader(file), tt.opts)
		assert.ErrorIs(t, err, tt.want, "Import with %s", tt.name)
		assert.Equal(t, c.Identities(), aclOf(t, tt.conn, tt.opts.Path), "ACL after %s", tt.name)

		data, _, err := tt.conn.Get(t.Context(), tt.opts.Path)
		require.NoError(t, err, "Get after %s", tt.name)
		assert.Equal(t, tt.want == nil, string(data) == "saved", "whether %s wrote the value", tt.name)
	}
}

func TestRestoreIsExactBelowRestrictedRootOnly(t *testing.T) {
	_, c := startWithAuth(t, alice)
	create(t, c, "/app", "")
	create(t, c, "/kept", "")
	create(t, c, "/kept/child", "")
	file := export(t, c, "/", backup.ExportOptions{})

	ctx := t.Context()
	for _, path := range []string{"/app", "/kept/child"} {
		must.Get(c.Remove(ctx, path, ops.RemoveOptions{}))(t)
	}
	for _, path := range []string{"/", "/kept"} {
		must.Get(c.SetACL(ctx, path, c.Identities(), ops.Any))(t)
	}
	defer c.SetACL(ctx, "/", wire.WorldACL(), ops.Any) // other tests may reuse the server

	must.Get(backup.Import(ctx, c, bytes.NewReader(file), backup.ImportOptions{KeepExisting: true}))(t)
	assert.Equal(t, wire.WorldACL(), aclOf(t, c, "/app"), "ACL below the restricted root")
	assert.Equal(t, c.Identities(), aclOf(t, c, "/kept/child"), "ACL below another restricted parent")
}

func TestOpenZnodeBelowUnreadableParentIsNotCreated(t *testing.T) {
	servers, c := startWithAuth(t, alice)
	create(t, c, "/from", "")
	create(t, c, "/from/letter", "secret")
	create(t, c, "/inbox", "", c.Identities()[0], wire.ACL{Perms: wire.PermCreate, Scheme: "world", ID: "anyone"})

	_, err := backup.Apply(t.Context(), dial(t, servers), &backup.Subtree{Conn: c, Path: "/from"}, backup.ImportOptions{Path: "/inbox"})
	assert.ErrorIs(t, err, ops.ErrNoAuth, "Apply")
	_, err = c.Stat(t.Context(), "/inbox/letter")
	assert.ErrorIs(t, err, ops.ErrNoNode, "Stat of the copy")
}

// oneZnode is a caller's own tree, which records no chroot.
type oneZnode backup.Node

func (z oneZnode) Root() string { return z.Path }

func (z oneZnode) Nodes(context.Context) iter.Seq2[backup.Node, error] {
	return func(yield func(backup.Node, error) bool) {
		yield(backup.Node(z), nil)
	}
}

func TestOwnTreeIsRestoredUnderChroot(t *testing.T) {
	servers, c := startWithAuth(t, alice)
	create(t, c, "/root", "", c.Identities()...)
	chrooted := dialChroot(t, servers, "/root")

	must.Get(backup.Apply(t.Context(), chrooted, oneZnode{Path: "/app"}, backup.ImportOptions{}))(t)
	assert.Equal(t, wire.WorldACL(), aclOf(t, c, "/root/app"), "ACL at the tree's own path")

	must.Get(backup.Apply(t.Context(), chrooted, oneZnode{Path: "/app"}, backup.ImportOptions{Path: "/copy"}))(t)
	assert.Equal(t, c.Identities(), aclOf(t, c, "/root/copy"), "ACL at another path")
}

func TestInheritingImportReadsOneACL(t *testing.T) {
	servers, c := startWithAuth(t, alice)
	create(t, c, "/vault", "", c.Identities()...)
	create(t, c, "/from", "")
	for i := range 5 {
		create(t, c, fmt.Sprintf("/from/%d", i), "")
		create(t, c, fmt.Sprintf("/from/%d/key", i), "")
	}
	file := export(t, c, "/from", backup.ExportOptions{})

	p := wiretest.NewProxy(t, testzk.First(servers))
	must.Get(backup.Import(t.Context(), dial(t, p.Addr, alice), bytes.NewReader(file), backup.ImportOptions{Path: "/vault/to"}))(t)
	assert.Equal(t, 1, p.Counts()[wire.OpGetACL], "ACLs read")
	assert.Equal(t, c.Identities(), aclOf(t, c, "/vault/to/4/key"), "ACL of a leaf")
}

func TestImportWarnsOfMixedExport(t *testing.T) {
	_, c := startWithAuth(t, alice)
	for mixed, want := range map[bool]int{true: 1, false: 0} {
		file := fmt.Sprintf(`{"format":"zooctl-export/1","root":"/%[1]t"} {"path":"/%[1]t"} {"end":1,"mixed":%[1]t}`, mixed)

		var messages []string
		opts := backup.ImportOptions{OnMessage: func(line string) { messages = append(messages, line) }}
		must.Get(backup.Import(t.Context(), c, strings.NewReader(file), opts))(t)
		assert.Len(t, messages, want, "messages for mixed: %t", mixed)
	}
}

func TestExportMarksEachTopmostPrivateZnode(t *testing.T) {
	_, c := startWithAuth(t, alice)
	create(t, c, "/app", "")
	create(t, c, "/app/a", "", c.Identities()...)
	create(t, c, "/app/a/open", "", wire.WorldACL()...)
	create(t, c, "/app/a/open/private", "", c.Identities()...)
	create(t, c, "/app/ab", "")
	create(t, c, "/app/b", "", c.Identities()...)

	own := fmt.Sprintf(`"acl":[%q]`, ops.FormatACL(c.Identities()[0]))
	want := []string{
		`{"format":"zooctl-export/1","root":"/app"}`,
		`{"path":"/app"}`,
		`{"path":"/app/a",` + own + `,"explicit_acls":true}`,
		`{"path":"/app/a/open","acl":["world:anyone:cdrwa"]}`,
		`{"path":"/app/a/open/private",` + own + `}`,
		`{"path":"/app/ab"}`,
		`{"path":"/app/b",` + own + `,"explicit_acls":true}`,
		`{"end":6,"stable":true}`,
		``,
	}
	file := export(t, c, "/app", backup.ExportOptions{})
	assert.Equal(t, strings.Join(want, "\n"), string(file), "export")

	var converted bytes.Buffer
	must.Get(backup.Write(t.Context(), must.Get(backup.OpenFile(bytes.NewReader(file)))(t), &converted, backup.Format{}, nil))(t)
	assert.Equal(t, string(file), converted.String(), "copy of the export")
}
