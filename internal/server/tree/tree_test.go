package tree_test

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/wire"
)

// driver applies transactions to a tree. Session n uses the connection ID 10*n.
type driver struct {
	t    *testing.T
	tree *tree.Tree
	seq  map[int64]uint32
	now  int64
	term uint64
	res  tree.Result
}

func newDriver(t *testing.T, sessions ...int64) *driver {
	d := &driver{t: t, tree: tree.New(), seq: make(map[int64]uint32), term: 1}
	for _, id := range sessions {
		rec := wire.SessionRecord{ID: id, Timeout: 4000, Password: [16]byte{byte(id)}}
		r := d.apply(&tree.Txn{Session: id, Conn: uint64(id) * 10, Op: wire.OpCreateSession, Body: rec.Append(nil)})
		require.Equal(t, wire.CodeOK, r.Code, "create session %d", id)
	}
	return d
}

func (d *driver) apply(txn *tree.Txn) *tree.Result {
	d.now++
	txn.Time, txn.Term = d.now, d.term
	d.tree.Apply(txn, &d.res)
	return &d.res
}

// write applies a write from session 1.
func (d *driver) write(op wire.Op, r wire.Record) *tree.Result { return d.writeFrom(1, op, r) }

func (d *driver) writeFrom(session int64, op wire.Op, r wire.Record) *tree.Result {
	d.seq[session]++
	var body []byte
	if r != nil {
		body = r.Append(nil)
	}
	return d.apply(&tree.Txn{Session: session, Conn: uint64(session) * 10, Seq: d.seq[session], Op: op, Body: body})
}

func create(path string, flags int32) *wire.CreateRequest {
	return &wire.CreateRequest{Path: path, Data: []byte("d"), ACL: wire.WorldACL(), Flags: flags}
}

// TestErrorCodesMatchApache checks error codes recorded from Apache ZooKeeper. Every write must consume a zxid, even if
// it fails.
func TestErrorCodesMatchApache(t *testing.T) {
	d := newDriver(t, 1)
	d.write(wire.OpCreate, create("/a", 0))
	d.write(wire.OpCreate, create("/a/b", 0))
	d.write(wire.OpCreate, create("/e", wire.FlagEphemeral))
	acl := func(scheme, id string) *wire.CreateRequest {
		return &wire.CreateRequest{Path: "/acl", ACL: []wire.ACL{{Perms: 31, Scheme: scheme, ID: id}}}
	}

	for _, c := range []struct {
		op   wire.Op
		req  wire.Record
		want wire.Code
	}{
		{wire.OpCreate, create("/no/parent", 0), -101},
		{wire.OpCreate, create("/a", 0), -110},
		{wire.OpCreate, create("/", 0), -110},
		{wire.OpCreate, create("/x", 99), -8},
		{wire.OpCreate, create("/x", -1), -8},
		{wire.OpCreate, create("noslash", 0), -8},
		{wire.OpCreate, create("", 0), -8},
		{wire.OpCreate, create("/bad/", 0), -101},
		{wire.OpCreate, create("/a/../b", 0), -101},
		{wire.OpCreate, create("/a/..", 0), -8},
		{wire.OpCreate, create("/a/.", 0), -8},
		{wire.OpCreate, create("/a//b", 0), -101},
		{wire.OpCreate, create("/a/", 0), -8},
		{wire.OpCreate, create("/c\x01", 0), -8},
		{wire.OpCreate, create("/c\x00", 0), -8},
		{wire.OpCreate, create("/c\xff", 0), -8},
		{wire.OpCreate, create("/\U0001F600", 0), -8},
		{wire.OpCreate, &wire.CreateRequest{Path: "/acl"}, -114},
		{wire.OpCreate, acl("nonsense", "x"), -114},
		{wire.OpCreate, acl("auth", ""), -114},
		{wire.OpCreate, acl("world", "someone"), -114},
		{wire.OpCreate, acl("ip", "127.0.0"), -114},
		{wire.OpCreate, create("/e/child", 0), -108},
		{wire.OpDelete, &wire.DeleteRequest{Path: "/a", Version: -1}, -111},
		{wire.OpDelete, &wire.DeleteRequest{Path: "/a", Version: 7}, -103},
		{wire.OpDelete, &wire.DeleteRequest{Path: "/none", Version: -1}, -101},
		{wire.OpDelete, &wire.DeleteRequest{Path: "/", Version: -1}, -8},
		{wire.OpDelete, &wire.DeleteRequest{Path: "/zookeeper", Version: -1}, -8},
		{wire.OpDelete, &wire.DeleteRequest{Path: "/zookeeper/quota", Version: -1}, -8},
		{wire.OpSetData, &wire.SetDataRequest{Path: "/none", Version: -1}, -101},
		{wire.OpSetData, &wire.SetDataRequest{Path: "/a", Version: 3}, -103},
		{wire.OpSetData, &wire.SetDataRequest{Path: "/a/", Version: 3}, -8},
		{wire.OpSetData, rawRecord("\x7f\xff\xff\xff"), -5},
		{wire.OpCreate, acl("digest", "bob:hash"), 0},
	} {
		before := d.tree.LastZxid()
		r := d.write(c.op, c.req)
		assert.Equal(t, c.want, r.Code, "%v %+v: Code", c.op, c.req)
		assert.Equal(t, before+1, r.Zxid, "%v %+v: Zxid", c.op, c.req)
	}
}

// Compare-and-set is safe only if a write fails when it specifies an earlier version of the znode.
func TestWritesRejectStaleVersion(t *testing.T) {
	d := newDriver(t, 1)
	d.write(wire.OpCreate, create("/a", 0))
	set := &wire.SetDataRequest{Path: "/a", Version: 0}
	setACL := &wire.SetACLRequest{Path: "/a", ACL: wire.WorldACL(), Version: 0}

	require.Equal(t, wire.CodeOK, d.write(wire.OpSetData, set).Code, "setData with the current version")
	require.Equal(t, wire.CodeOK, d.write(wire.OpSetACL, setACL).Code, "setACL with the current version")

	for op, request := range map[wire.Op]wire.Record{
		wire.OpSetData: set,
		wire.OpSetACL:  setACL,
		wire.OpCheck:   &wire.CheckRequest{Path: "/a", Version: 0},
		wire.OpDelete:  &wire.DeleteRequest{Path: "/a", Version: 0},
	} {
		assert.Equal(t, wire.CodeBadVersion, d.write(op, request).Code, "%v with a stale version", op)
	}
}

type rawRecord string

func (r rawRecord) Append(b []byte) []byte { return append(b, r...) }

// Besides sequence numbers, this test checks the parent's cversion and pzxid. Creating or deleting a child must update
// both, but changing a child's data must not.
func TestSequenceNumbersAreNotReusedAfterDeletion(t *testing.T) {
	d := newDriver(t, 1)
	d.write(wire.OpCreate, create("/a", 0))
	for i := range 3 {
		r := d.write(wire.OpCreate2, create("/a/s-", wire.FlagSequential))
		assert.Equal(t, fmt.Sprintf("/a/s-%010d", i), r.Path, "create sequential znode %d: Path", i)
		assert.Equal(t, r.Zxid, r.Stat.Czxid, "create sequential znode %d: Czxid", i)
	}

	check := func(cversion int32, pzxid int64) {
		t.Helper()
		s := d.tree.Node("/a").Stat()
		assert.Equal(t, cversion, s.Cversion, "Stat of the parent: Cversion")
		assert.Equal(t, pzxid, s.Pzxid, "Stat of the parent: Pzxid")
	}
	check(3, d.tree.LastZxid())

	r := d.write(wire.OpDelete, &wire.DeleteRequest{Path: "/a/s-0000000000", Version: 0})
	check(4, r.Zxid)

	r = d.write(wire.OpCreate, create("/a/s-", wire.FlagSequential))
	assert.Equal(t, "/a/s-0000000003", r.Path, "sequential path after a deletion")
	check(5, r.Zxid)

	z := r.Zxid
	d.write(wire.OpSetData, &wire.SetDataRequest{Path: r.Path, Data: []byte("x"), Version: 0})
	check(5, z)

	r = d.write(wire.OpCreate, create("/a/", wire.FlagSequential))
	assert.Equal(t, "/a/0000000004", r.Path, "sequential path with an empty prefix")
}

func TestNullDataStaysDistinctFromEmptyData(t *testing.T) {
	d := newDriver(t, 1)
	d.write(wire.OpCreate, &wire.CreateRequest{Path: "/null", ACL: wire.WorldACL()})
	d.write(wire.OpCreate, &wire.CreateRequest{Path: "/empty", Data: []byte{}, ACL: wire.WorldACL()})
	assert.Nil(t, d.tree.Node("/null").Data(), "null data")
	assert.NotNil(t, d.tree.Node("/empty").Data(), "empty data")
}

// A failed multi has no error in its reply header. The operations before the failed one report code 0, and the
// operations after it report RuntimeInconsistency.
func TestMultiAppliesAllOperationsOrNone(t *testing.T) {
	d := newDriver(t, 1)
	d.write(wire.OpCreate, create("/a", 0))
	before := dumpTree(t, d.tree)

	r := d.write(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{
		{Op: wire.OpCreate, Create: *create("/b", 0)},
		{Op: wire.OpCreate, Create: *create("/b/c-", wire.FlagSequential)},
		{Op: wire.OpSetData, Path: "/a", Data: []byte("changed"), Version: 0},
		{Op: wire.OpDelete, Path: "/b/c-0000000000", Version: -1},
		{Op: wire.OpDelete, Path: "/a", Version: -1},
		{Op: wire.OpCheck, Path: "/b", Version: 9},
		{Op: wire.OpDelete, Path: "/none", Version: -1},
	}})

	var codes []wire.Code
	for _, m := range r.Multi {
		assert.Equal(t, wire.OpError, m.Op, "result type in a failed multi")
		codes = append(codes, m.Err)
	}
	assert.Equal(t, wire.CodeOK, r.Code, "failed multi: Code")
	assert.Equal(t, []wire.Code{0, 0, 0, 0, 0, -103, -2}, codes, "failed multi: codes")
	assert.Empty(t, r.Changes, "failed multi: Changes")
	znodes := func(image string) string { return image[:strings.Index(image, "{ID:")] } // omit the sessions from the comparison
	assert.Equal(t, znodes(before), znodes(dumpTree(t, d.tree)), "znodes after a failed multi")

	r = d.write(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{
		{Op: wire.OpCreate2, Create: *create("/b", 0)}, {Op: wire.OpCheck, Path: "/b", Version: 0}, {Op: wire.OpSetData, Path: "/b", Version: 0},
	}})
	assert.Equal(t, wire.CodeOK, r.Code, "successful multi: Code")
	require.Len(t, r.Multi, 3, "successful multi: Multi")
	assert.Equal(t, "/b", r.Multi[0].Path, "successful multi: Path")
	assert.Equal(t, r.Zxid, r.Multi[0].Stat.Czxid, "successful multi: Czxid")
	assert.Equal(t, r.Zxid, r.Multi[2].Stat.Mzxid, "successful multi: Mzxid")
	assert.Len(t, r.Changes, 2, "successful multi: Changes")

	r = d.write(wire.OpMulti, &wire.MultiRequest{})
	assert.Equal(t, wire.CodeOK, r.Code, "empty multi: Code")
	assert.Empty(t, r.Multi, "empty multi: Multi")

	r = d.write(wire.OpMulti, rawRecord("\x00\x00\x00\x63\x00\xff\xff\xff\xff"))
	assert.Equal(t, wire.CodeMarshallingError, r.Code, "multi with an unknown operation")
}

func TestTreeRejectsRequestsFromMovedOrExpiredSessions(t *testing.T) {
	d := newDriver(t, 1, 2)
	d.write(wire.OpCreate, create("/p", 0))
	d.writeFrom(2, wire.OpCreate, create("/p/z", wire.FlagEphemeral))
	d.writeFrom(2, wire.OpCreate, create("/p/a", wire.FlagEphemeral))
	assert.Equal(t, int64(2), d.tree.Node("/p/a").Stat().EphemeralOwner, "owner of /p/a")
	assert.Equal(t, 2, d.tree.EphemeralCount(), "EphemeralCount")

	zxid := d.tree.LastZxid()
	for name, txn := range map[string]*tree.Txn{
		"the wrong connection":       {Session: 1, Conn: 99, Seq: d.seq[1] + 1, Op: wire.OpSync},
		"a skipped sequence number":  {Session: 1, Conn: 10, Seq: d.seq[1] + 2, Op: wire.OpSync},
		"a repeated sequence number": {Session: 1, Conn: 10, Seq: d.seq[1], Op: wire.OpSync},
	} {
		r := d.apply(txn)
		assert.Equal(t, wire.CodeSessionMoved, r.Code, "sync with %s: Code", name)
		assert.Equal(t, zxid, r.Zxid, "sync with %s: Zxid", name)
	}

	r := d.apply(&tree.Txn{Session: 2, Conn: 77, Op: wire.OpAttach, Body: make([]byte, 16)})
	assert.Equal(t, wire.CodeSessionExpired, r.Code, "resume with a wrong password")
	r = d.apply(&tree.Txn{Session: 2, Conn: 77, Op: wire.OpAttach, Body: append([]byte{2}, make([]byte, 15)...)})
	assert.Equal(t, wire.CodeOK, r.Code, "resume on a new connection: Code")
	assert.Equal(t, uint64(20), r.Moved, "resume on a new connection: Moved")
	assert.Equal(t, zxid, r.Zxid, "resume on a new connection: Zxid")

	r = d.apply(&tree.Txn{Session: 2, Op: wire.OpCloseSession, Body: binary.BigEndian.AppendUint64(nil, 20)})
	assert.Equal(t, wire.CodeSessionMoved, r.Code, "expire a session that has since reconnected: Code")
	assert.Zero(t, r.Closed, "expire a session that has since reconnected: Closed")
	r = d.apply(&tree.Txn{Session: 2, Op: wire.OpCloseSession, Body: binary.BigEndian.AppendUint64(nil, 77)})
	assert.Equal(t, int64(2), r.Closed, "expire a session: Closed")
	assert.Equal(t, "[2 /p/a 2 /p/z]", formatChanges(r), "expire a session")
	assert.Zero(t, d.tree.EphemeralCount(), "expire a session: EphemeralCount")

	r = d.writeFrom(2, wire.OpSync, &wire.PathRequest{Path: "/"})
	assert.Equal(t, wire.CodeSessionExpired, r.Code, "sync on an expired session")
}

// A server resubmits a request to open or resume a session if Raft may have lost it. Applying the duplicate must not
// reset the session's state.
func TestOpeningOrResumingSessionIsIdempotent(t *testing.T) {
	d := newDriver(t, 1)
	rec := wire.SessionRecord{ID: 5, Timeout: 4000, Password: [16]byte{5}}
	for what, txn := range map[string]*tree.Txn{
		"open":   {Session: 5, Conn: 50, Op: wire.OpCreateSession, Body: rec.Append(nil)},
		"resume": {Session: 1, Conn: 11, Op: wire.OpAttach, Body: append([]byte{1}, make([]byte, 15)...)},
	} {
		require.Equal(t, wire.CodeOK, d.apply(txn).Code, "%s the session", what)
		r := d.apply(&tree.Txn{Session: txn.Session, Conn: txn.Conn, Seq: 1, Op: wire.OpCreate, Body: create("/"+what, wire.FlagEphemeral).Append(nil)})
		require.Equal(t, wire.CodeOK, r.Code, "first write after %s", what)

		zxid := d.tree.LastZxid()
		r = d.apply(txn)
		assert.Equal(t, wire.CodeOK, r.Code, "duplicate %s: Code", what)
		assert.Equal(t, zxid, r.Zxid, "duplicate %s: Zxid", what)
		assert.Zero(t, r.Moved, "duplicate %s: Moved", what)
		r = d.apply(&tree.Txn{Session: txn.Session, Conn: txn.Conn, Seq: 2, Op: wire.OpSync, Body: wire.AppendString(nil, "/")})
		assert.Equal(t, wire.CodeOK, r.Code, "write after the duplicate %s", what)
	}
}

// formatChanges lists the event type and path of each change in r.
func formatChanges(r *tree.Result) string {
	var all []string
	for _, c := range r.Changes {
		all = append(all, fmt.Sprintf("%d %s", c.Type, c.Path))
	}
	return fmt.Sprint(all)
}

func TestZxidCounterRestartsInEachRaftTerm(t *testing.T) {
	d := newDriver(t, 1)
	assert.Equal(t, int64(1<<32|2), d.write(wire.OpCreate, create("/a", 0)).Zxid, "zxid of the second transaction in term 1")
	d.term = 7
	assert.Equal(t, int64(7<<32|1), d.write(wire.OpCreate, create("/b", 0)).Zxid, "zxid of the first transaction in term 7")
}

func BenchmarkCreate(b *testing.B) {
	b.ReportAllocs()
	t := tree.New()
	var res tree.Result
	rec := wire.SessionRecord{ID: 1}
	t.Apply(&tree.Txn{Session: 1, Conn: 1, Op: wire.OpCreateSession, Body: rec.Append(nil)}, &res)

	body := create("/n-", wire.FlagSequential).Append(nil)
	for i := range b.N {
		t.Apply(&tree.Txn{Session: 1, Conn: 1, Seq: uint32(i + 1), Op: wire.OpCreate, Body: body}, &res)
		if res.Code != 0 {
			b.Fatal(res.Code)
		}
	}
}

func BenchmarkSetData(b *testing.B) {
	b.ReportAllocs()
	t := tree.New()
	var res tree.Result
	rec := wire.SessionRecord{ID: 1}
	t.Apply(&tree.Txn{Session: 1, Conn: 1, Op: wire.OpCreateSession, Body: rec.Append(nil)}, &res)
	body := (&wire.SetDataRequest{Path: "/zookeeper", Data: make([]byte, 100), Version: -1}).Append(nil)
	for i := range b.N {
		t.Apply(&tree.Txn{Session: 1, Conn: 1, Seq: uint32(i + 1), Op: wire.OpSetData, Body: body}, &res)
	}
}
