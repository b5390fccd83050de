package tree_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/wire"
)

// identities encodes client identities in wire format. The arguments are pairs of a scheme and an ID, as in
// identities("ip", "127.0.0.1").
func identities(words ...string) []byte {
	var ids wire.Identities
	for i := 0; i < len(words); i += 2 {
		ids = append(ids, wire.Identity{Scheme: words[i], ID: words[i+1]})
	}
	return ids.Append(nil)
}

// writeAs applies a write request from session 1. The "who" argument holds the client's authenticated identities in
// wire format.
func (d *driver) writeAs(who []byte, rules tree.Rules, op wire.Op, r wire.Record) *tree.Result {
	d.seq[1]++
	return d.apply(&tree.Txn{Session: 1, Conn: 10, Seq: d.seq[1], Op: op, Who: who, Rules: rules, Body: r.Append(nil)})
}

func withACL(path string, flags int32, list ...wire.ACL) *wire.CreateRequest {
	return &wire.CreateRequest{Path: path, ACL: list, Flags: flags}
}

func formatACL(r *tree.Tree, path string) string { return fmt.Sprint(r.ACL(r.Node(path))) }

// An ACL is invalid if it is empty, has an unknown scheme, or uses the "auth" scheme when the client has not
// authenticated.
func TestCreateStoresValidACLsAndRejectsInvalidOnes(t *testing.T) {
	me := identities("ip", "10.0.0.7", "digest", "u:h", "digest", "v:k")
	for i, c := range []struct {
		who   []byte
		rules tree.Rules
		list  []wire.ACL
		want  string // the stored ACL, or "" if the ACL is invalid
	}{
		{me, 0, nil, ""},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "world", ID: "anyone"}}, "[{1 world anyone}]"},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "world", ID: "me"}}, ""},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "nobody", ID: "x"}}, ""},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "super", ID: ""}}, ""},
		{me, 0, []wire.ACL{{Perms: 3, Scheme: "digest", ID: "a:b"}, {Perms: 3, Scheme: "digest", ID: "a:b"}}, "[{3 digest a:b}]"},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "digest", ID: "ab"}}, ""},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "digest", ID: "a:b:c"}}, ""},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "digest", ID: "a:"}}, ""},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "digest", ID: ":b"}}, "[{1 digest :b}]"},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "ip", ID: "10.0.0.0/8"}}, "[{1 ip 10.0.0.0/8}]"},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "ip", ID: "10.0.0.0/33"}}, ""},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "ip", ID: "10.0.0"}}, ""},
		{me, 0, []wire.ACL{{Perms: 1, Scheme: "sasl", ID: "bob"}}, ""},
		{me, tree.RuleSASL, []wire.ACL{{Perms: 1, Scheme: "sasl", ID: "bob"}}, "[{1 sasl bob}]"},
		{me, tree.RuleX509, []wire.ACL{{Perms: 1, Scheme: "x509", ID: "CN=me"}}, "[{1 x509 CN=me}]"},
		{me, 0, []wire.ACL{{Perms: 5, Scheme: "auth", ID: ""}, {Perms: 1, Scheme: "world", ID: "anyone"}}, "[{5 digest u:h} {5 digest v:k} {1 world anyone}]"},
		{identities("ip", "10.0.0.7"), 0, []wire.ACL{{Perms: 5, Scheme: "auth", ID: ""}}, ""},
		{identities("ip", "10.0.0.7", "super", ""), 0, []wire.ACL{{Perms: 5, Scheme: "auth", ID: ""}}, ""},
	} {
		d := newDriver(t, 1)
		r := d.writeAs(c.who, c.rules, wire.OpCreate, withACL("/a", 0, c.list...))
		if c.want == "" {
			assert.Equal(t, wire.CodeInvalidACL, r.Code, "case %d: create with the invalid ACL %v: Code", i, c.list)
			assert.Nil(t, d.tree.Node("/a"), "case %d: create with the invalid ACL %v", i, c.list)
		} else if assert.Equal(t, wire.CodeOK, r.Code, "case %d: create with the ACL %v", i, c.list) {
			assert.Equal(t, c.want, formatACL(d.tree, "/a"), "case %d: stored ACL", i)
		}
		assertInvariants(t, d)
	}
}

func assertInvariants(t *testing.T, d *driver) {
	t.Helper()
	assert.NoError(t, d.tree.CheckInvariants())
}

// Creating or deleting a znode requires a permission on its parent. Without that permission, the error is NoAuth even
// if the znode does not exist.
func TestEachOperationRequiresItsPermission(t *testing.T) {
	only := func(p wire.Perm) []wire.ACL { return []wire.ACL{{Perms: p, Scheme: "digest", ID: "u:h"}} }
	u, v := identities("ip", "1.2.3.4", "digest", "u:h"), identities("ip", "1.2.3.4", "digest", "v:h")
	del := func(p string) wire.Record { return &wire.DeleteRequest{Path: p, Version: -1} }
	set := func(p string) wire.Record { return &wire.SetDataRequest{Path: p, Version: -1} }
	setACL := func(p string, version int32) wire.Record {
		return &wire.SetACLRequest{Path: p, ACL: wire.WorldACL(), Version: version}
	}

	for _, c := range []struct {
		perm wire.Perm
		op   wire.Op
		r    wire.Record
	}{
		{wire.PermCreate, wire.OpCreate, create("/p/new", 0)}, {wire.PermDelete, wire.OpDelete, del("/p/c")},
		{wire.PermWrite, wire.OpSetData, set("/p")}, {wire.PermAdmin, wire.OpSetACL, setACL("/p", 0)},
		{wire.PermRead, wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpCheck, Path: "/p", Version: -1}}}},
	} {
		for _, with := range []wire.Perm{c.perm, wire.PermAll &^ c.perm} {
			d := newDriver(t, 1)
			d.write(wire.OpCreate, create("/p", 0))
			d.write(wire.OpCreate, create("/p/c", 0))
			r := d.write(wire.OpSetACL, &wire.SetACLRequest{Path: "/p", ACL: only(with), Version: -1})
			require.Equal(t, wire.CodeOK, r.Code, "setACL: Code")
			require.Equal(t, int32(1), r.Stat.Aversion, "setACL: Aversion")
			if with == c.perm && c.op == wire.OpSetACL {
				d.write(wire.OpSetACL, setACL("/p", 7)) // this write fails, because the client is not authenticated
			}

			codeOf := func(r *tree.Result) wire.Code {
				if len(r.Multi) > 0 && r.Multi[0].Op == wire.OpError {
					return r.Multi[0].Err
				}
				return r.Code
			}

			assert.Equal(t, wire.CodeNoAuth, codeOf(d.writeAs(v, 0, c.op, c.r)), "%v by another user", c.op)
			want := wire.CodeOK
			if with != c.perm {
				want = wire.CodeNoAuth
			}
			request := c.r
			if c.op == wire.OpSetACL {
				request = setACL("/p", 1)
			}
			assert.Equal(t, want, codeOf(d.writeAs(u, 0, c.op, request)), "%v with the permissions %v", c.op, with)

			got := codeOf(d.writeAs(v, tree.RuleSkipACL, wire.OpSetData, set("/p")))
			assert.Equal(t, wire.CodeOK, got, "setData with skipACL")
			got = codeOf(d.writeAs(identities("super", ""), 0, wire.OpSetData, set("/p")))
			assert.Equal(t, wire.CodeOK, got, "setData by the superuser")
			assertInvariants(t, d)
		}
	}

	d := newDriver(t, 1)
	d.write(wire.OpCreate, withACL("/p", 0, only(wire.PermAll)...))
	for want, r := range map[wire.Code]*wire.DeleteRequest{wire.CodeNoAuth: {Path: "/p/none", Version: 3}, wire.CodeNoNode: {Path: "/none/x", Version: -1}} {
		assert.Equal(t, want, d.writeAs(v, 0, wire.OpDelete, r).Code, "delete %s", r.Path)
	}
}

func TestIPSchemeMatchesAddressesAndNetworks(t *testing.T) {
	d := newDriver(t, 1)
	for id, ok := range map[string]string{
		"10.1.2.3": "10.1.2.3", "10.1.0.0/16": "10.1.255.255", "10.1.2.3/0": "8.8.8.8", "fd00::/8": "fd12::1", "::1": "::1",
	} {
		d.write(wire.OpCreate, withACL("/a", 0, wire.ACL{Perms: 31, Scheme: "ip", ID: id}))
		n := d.tree.Node("/a")
		assert.True(t, d.tree.Allowed(n, wire.PermRead, identities("ip", ok)), "the ACL ip:%s must allow %s", id, ok)
		bad := "192.0.2.1"
		if id != "10.1.2.3/0" {
			assert.False(t, d.tree.Allowed(n, wire.PermRead, identities("ip", bad)), "the ACL ip:%s must deny %s", id, bad)
		}
		d.writeAs(identities("super", ""), 0, wire.OpDelete, &wire.DeleteRequest{Path: "/a", Version: -1})
	}
}

func TestRedactingAnACLHidesDigestPasswordHashes(t *testing.T) {
	kept := []wire.ACL{{Perms: 31, Scheme: "digest", ID: "u:secret="}, {Perms: 1, Scheme: "world", ID: "anyone"}}
	assert.Equal(t, "[{31 digest u:x} {1 world anyone}]", fmt.Sprint(tree.Redacted(kept)), "redacted ACL")
	assert.Equal(t, "u:secret=", kept[0].ID, "Redacted must not modify its argument")
}

// The server sends a watch event only to clients that may read the znode. A deletion event must therefore keep the
// deleted znode's ACL, even if no other znode uses that ACL.
func TestWatchEventForDeletionRequiresReadPermissionOnDeletedZnode(t *testing.T) {
	d := newDriver(t, 1)
	r := create("/a", 0)
	r.ACL = []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.1"}}
	d.write(wire.OpCreate, r)

	gone := d.write(wire.OpDelete, &wire.DeleteRequest{Path: "/a", Version: -1})
	require.Len(t, gone.Changes, 1, "changes reported by delete")
	for ip, want := range map[string]bool{"127.0.0.1": true, "127.0.0.2": false} {
		who := (&wire.Identities{{Scheme: "ip", ID: ip}}).Append(nil)
		assert.Equal(t, want, gone.Changes[0].ACL.Permits(wire.PermRead, who), "whether %s may see the deletion", ip)
	}
	assertInvariants(t, d)
}

func TestCreateDeduplicatesEntriesOfLongACL(t *testing.T) {
	const n = 30_000
	long := make([]wire.ACL, 0, 2*n)
	for i := range 2 * n {
		long = append(long, wire.ACL{Perms: wire.PermAll, Scheme: "digest", ID: fmt.Sprint(i%n, ":hash")})
	}
	d := newDriver(t, 1)
	res := d.writeAs(nil, 0, wire.OpCreate, withACL("/long", 0, long...))
	require.Equal(t, wire.CodeOK, res.Code, "create with a long ACL")
	if kept := d.tree.ACL(d.tree.Node("/long")); len(kept) != n {
		t.Errorf("%d entries are stored, want %d", len(kept), n)
	}
}
