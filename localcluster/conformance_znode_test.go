package localcluster_test

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// conformCodes checks the error codes of invalid requests. A missing parent takes precedence over an invalid path.
func conformCodes(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 0)
	root := s.createRoot(t, c)
	c.Must(wire.OpCreate, wiretest.Create(root+"/a", "x", 0))
	c.Must(wire.OpCreate, wiretest.Create(root+"/a/b", "x", 0))
	c.Must(wire.OpCreate, wiretest.Create(root+"/e", "x", wire.FlagEphemeral))

	acl := func(list ...wire.ACL) *wire.CreateRequest { return &wire.CreateRequest{Path: root + "/acl", ACL: list} }
	path := func(p string) *wire.PathWatchRequest { return wiretest.Read(p) }
	for _, x := range []struct {
		op   wire.Op
		req  wire.Record
		want wire.Code
	}{
		{wire.OpCreate, wiretest.Create(root+"/none/x", "", 0), wire.CodeNoNode},
		{wire.OpCreate, wiretest.Create(root+"/a", "", 0), wire.CodeNodeExists},
		{wire.OpCreate, wiretest.Create("/", "", 0), wire.CodeNodeExists},
		{wire.OpCreate, wiretest.Create(root+"/flags", "", 99), wire.CodeBadArguments},
		{wire.OpCreate, wiretest.Create("noslash", "", 0), wire.CodeBadArguments},
		{wire.OpCreate, wiretest.Create(root+"/none/", "", 0), wire.CodeNoNode},
		{wire.OpCreate, wiretest.Create(root+"/none/../x", "", 0), wire.CodeNoNode},
		{wire.OpCreate, wiretest.Create(root+"/x\x01y", "", 0), wire.CodeBadArguments},
		{wire.OpCreate, wiretest.Create(root+"/e/x", "", 0), wire.CodeNoChildrenForEphemerals},
		{wire.OpCreate, acl(), wire.CodeInvalidACL},
		{wire.OpCreate, acl(wire.ACL{Perms: wire.PermAll, Scheme: "nosuch", ID: "x"}), wire.CodeInvalidACL},
		{wire.OpCreate, acl(wire.ACL{Perms: wire.PermAll, Scheme: "auth"}), wire.CodeInvalidACL},
		{wire.OpDelete, &wire.DeleteRequest{Path: root + "/a", Version: -1}, wire.CodeNotEmpty},
		{wire.OpDelete, &wire.DeleteRequest{Path: root + "/a/b", Version: 5}, wire.CodeBadVersion},
		{wire.OpDelete, &wire.DeleteRequest{Path: root + "/none", Version: -1}, wire.CodeNoNode},
		{wire.OpDelete, &wire.DeleteRequest{Path: "/", Version: -1}, wire.CodeBadArguments},
		{wire.OpDelete, &wire.DeleteRequest{Path: "/zookeeper", Version: -1}, wire.CodeBadArguments},
		{wire.OpDelete, &wire.DeleteRequest{Path: "/zookeeper/quota", Version: -1}, wire.CodeBadArguments},
		{wire.OpSetData, &wire.SetDataRequest{Path: root + "/none", Version: -1}, wire.CodeNoNode},
		{wire.OpSetData, &wire.SetDataRequest{Path: root + "/a", Version: 9}, wire.CodeBadVersion},
		{wire.OpGetData, path(root + "/none"), wire.CodeNoNode},
		{wire.OpExists, path(root + "/none"), wire.CodeNoNode},
		{wire.OpGetChildren, path(root + "/none"), wire.CodeNoNode},
		{wire.OpGetChildren2, path(root + "/none"), wire.CodeNoNode},
		{wire.OpExists, path(root + "/a/b"), wire.CodeOK},
	} {
		if r := c.Call(x.op, x.req); r.Err != x.want {
			t.Errorf("%v %+v: %v, want %v", x.op, x.req, r.Err, x.want)
		} else if x.want != wire.CodeOK && len(r.Body) != 0 {
			t.Errorf("%v %+v: the error reply has a body of %d bytes, want none", x.op, x.req, len(r.Body))
		}
	}

	assert.Equal(t, []string{"config", "quota"}, sortedChildren(t, c, "/zookeeper"), "children of /zookeeper")
}

func sortedChildren(t *testing.T, c *wiretest.Client, path string) []string {
	t.Helper()
	var r wire.GetChildrenResponse
	d := wire.NewDecoder(c.Must(wire.OpGetChildren, wiretest.Read(path)).Body)
	r.Decode(&d)
	require.NoError(t, d.Err())
	return slices.Sorted(slices.Values(r.Children))
}

// conformSequence checks that the suffix of a sequential znode counts all children ever created under its parent,
// including deleted ones.
func conformSequence(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 1)
	root := s.createRoot(t, c)
	next := func(flags int32, want string) {
		t.Helper()
		var r wire.CreateResponse
		d := wire.NewDecoder(c.Must(wire.OpCreate, wiretest.Create(root+"/s-", "", flags)).Body)
		r.Decode(&d)
		assert.Equal(t, root+"/s-"+want, r.Path, "path of the sequential znode")
	}

	next(wire.FlagSequential, "0000000000")
	next(wire.FlagSequential|wire.FlagEphemeral, "0000000001")
	next(wire.FlagSequential, "0000000002")
	c.Must(wire.OpDelete, &wire.DeleteRequest{Path: root + "/s-0000000000", Version: 0})
	next(wire.FlagSequential, "0000000003")
	c.Must(wire.OpCreate, wiretest.Create(root+"/plain", "", 0))
	next(wire.FlagSequential, "0000000005")

	// If the path ends with a slash, the sequence number becomes the whole name.
	var r wire.CreateResponse
	d := wire.NewDecoder(c.Must(wire.OpCreate, wiretest.Create(root+"/", "", wire.FlagSequential)).Body)
	r.Decode(&d)
	assert.Equal(t, root+"/0000000006", r.Path, "path of the sequential znode")
}

// conformStat checks how writes change the Stat of a znode and of its parent. Every write consumes a zxid, even if it
// fails.
func conformStat(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 2)
	root := s.createRoot(t, c)
	stat := func(path string) wire.Stat {
		t.Helper()
		var st wire.Stat
		d := wire.NewDecoder(c.Must(wire.OpExists, wiretest.Read(path)).Body)
		st.Decode(&d)
		require.NoError(t, d.Err())
		return st
	}

	var made wire.CreateResponse
	made.Stat = new(wire.Stat)
	r := c.Must(wire.OpCreate2, wiretest.Create(root+"/a", "12345", 0))
	d := wire.NewDecoder(r.Body)
	made.Decode(&d)
	st := stat(root + "/a")
	assert.Equal(t, st, *made.Stat, "the Stat of create2")
	want := wire.Stat{Czxid: r.Zxid, Mzxid: r.Zxid, Pzxid: r.Zxid, Ctime: st.Ctime, Mtime: st.Ctime, DataLength: 5}
	assert.Equal(t, want, st, "Stat of a new znode")

	c1 := c.Must(wire.OpCreate, wiretest.Create(root+"/a/1", "", 0))
	c2 := c.Must(wire.OpCreate, wiretest.Create(root+"/a/2", "", wire.FlagEphemeral))
	assert.Equal(t, c1.Zxid+1, c2.Zxid, "zxid of the second of two consecutive writes")
	assert.Equal(t, c.Resp.SessionID, stat(root+"/a/2").EphemeralOwner, "owner")
	st = stat(root + "/a")
	want.Cversion, want.NumChildren, want.Pzxid = 2, 2, c2.Zxid
	assert.Equal(t, want, st, "Stat after creating two children")

	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: root + "/a/1", Data: []byte("x"), Version: 0})
	assert.Equal(t, st, stat(root+"/a"), "Stat after changing a child's data")

	gone := c.Must(wire.OpDelete, &wire.DeleteRequest{Path: root + "/a/1", Version: 1})
	st = stat(root + "/a")
	want.Cversion, want.NumChildren, want.Pzxid = 3, 1, gone.Zxid
	assert.Equal(t, want, st, "Stat after deleting a child")

	failed := c.Call(wire.OpSetData, &wire.SetDataRequest{Path: root + "/a", Version: 7})
	set := c.Must(wire.OpSetData, &wire.SetDataRequest{Path: root + "/a", Data: []byte("1"), Version: 0})
	assert.Equal(t, gone.Zxid+1, failed.Zxid, "zxid of a failed write")
	assert.Equal(t, failed.Zxid+1, set.Zxid, "zxid after a failed write")
	st = stat(root + "/a")
	want.Version, want.Mzxid, want.Mtime, want.DataLength = 1, set.Zxid, st.Mtime, 1
	assert.Equal(t, want, st, "Stat after setData")
}

// conformNull checks that null data, which is encoded with length -1, stays distinct from empty data.
func conformNull(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 0)
	root := s.createRoot(t, c)
	c.Must(wire.OpCreate, &wire.CreateRequest{Path: root + "/null", ACL: wire.WorldACL()})
	c.Must(wire.OpCreate, wiretest.Create(root+"/empty", "", 0))
	for path, want := range map[string]string{root + "/null": "ffffffff", root + "/empty": "00000000"} {
		r := c.Must(wire.OpGetData, wiretest.Read(path))
		assert.Equal(t, want, hex.EncodeToString(r.Body[:4]), "encoded data length of %s", path)
	}
}

// conformSync checks that the reply to sync contains the requested path, and that a read after sync sees writes made
// through other servers.
func conformSync(t *testing.T, s *conformanceCluster) {
	a, b := s.connect(t, 0), s.connect(t, 1)
	root := s.createRoot(t, a)
	for k := range 30 {
		a.Must(wire.OpSetData, &wire.SetDataRequest{Path: root, Data: []byte{byte(k)}, Version: -1})
		r := b.Must(wire.OpSync, &wire.PathRequest{Path: root})
		assert.Equal(t, hex.EncodeToString(wire.AppendString(nil, root)), hex.EncodeToString(r.Body), "sync")
		got, _ := wiretest.Data(t, b.Must(wire.OpGetData, wiretest.Read(root)))
		require.Equal(t, string([]byte{byte(k)}), got, "data after sync")
	}
}

// conformMulti checks the encoded replies to empty, failed and successful transactions. After a failure, earlier
// operations report 0 and later ones report -2 (RuntimeInconsistency).
func conformMulti(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 0)
	root := s.createRoot(t, c)
	create := func(p string) wire.MultiOp {
		return wire.MultiOp{Op: wire.OpCreate, Create: *wiretest.Create(root+p, "", 0)}
	}
	multi := func(all ...wire.MultiOp) string {
		t.Helper()
		return hex.EncodeToString(c.Must(wire.OpMulti, &wire.MultiRequest{Ops: all}).Body)
	}
	const done = "ffffffff01ffffffff"

	assert.Equal(t, done, multi(), "an empty multi")

	assert.Equal(t, "ffffffff0000000000"+"00000000"+"ffffffff00ffffff9b"+"ffffff9b"+"ffffffff00fffffffe"+"fffffffe"+done,
		multi(create("/m"), wire.MultiOp{Op: wire.OpCheck, Path: root + "/none", Version: -1}, wire.MultiOp{Op: wire.OpDelete, Path: root + "/m", Version: -1}), "a failed multi")
	assert.Equal(t, wire.CodeNoNode, c.Call(wire.OpExists, wiretest.Read(root+"/m")).Err, "exists on a znode from a failed multi")

	ok := multi(create("/m"), wire.MultiOp{Op: wire.OpSetData, Path: root + "/m", Data: []byte("x"), Version: 0},
		wire.MultiOp{Op: wire.OpCheck, Path: root + "/m", Version: 1}, wire.MultiOp{Op: wire.OpDelete, Path: root + "/m", Version: 1})
	path := hex.EncodeToString(wire.AppendString(nil, root+"/m"))
	stat := len(ok) - len("000000010000000000"+path+"000000050000000000"+"0000000d0000000000"+"000000020000000000"+done)
	assert.Equal(t, 2*wire.StatLen, stat, "digits of the Stat in a multi")
	assert.True(t, strings.HasPrefix(ok, "000000010000000000"+path+"000000050000000000"),
		"reply to a successful multi: got %q, want the prefix %q", ok, "000000010000000000"+path+"000000050000000000")
	assert.True(t, strings.HasSuffix(ok, "0000000d0000000000"+"000000020000000000"+done),
		"reply to a successful multi: got %q, want the suffix %q", ok, "0000000d0000000000"+"000000020000000000"+done)

	// The operations of a multi share one zxid, and each sees the effects of the earlier ones.
	multi(create("/x"), create("/x/y"))
	_, x := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read(root+"/x")))
	_, y := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read(root+"/x/y")))
	assert.Equal(t, y.Czxid, x.Czxid, "parent and child created in one multi: Czxid")
	assert.Equal(t, y.Czxid, x.Pzxid, "parent and child created in one multi: Pzxid")
}
