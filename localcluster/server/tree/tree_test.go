package tree_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/localcluster/server/tree"
	"github.com/zooctl/zooctl/ops/wire"
)

// driver applies transactions of a few sessions, each with its connection.
type driver struct {
	t    *testing.T
	tree *tree.Tree
	seq  map[int64]uint32
	now  int64
	term uint64
	res  tree.Result
}

func drive(t *testing.T, sessions ...int64) *driver {
	d := &driver{t: t, tree: tree.New(), seq: make(map[int64]uint32), term: 1}
	for _, id := range sessions {
		rec := wire.SessionRecord{ID: id, Timeout: 4000, Password: [16]byte{byte(id)}}
		if r := d.apply(&tree.Txn{Session: id, Conn: uint64(id) * 10, Op: wire.OpCreateSession, Body: rec.Append(nil)}); r.Code != wire.CodeOK {
			t.Fatalf("session %d: %v", id, r.Code)
		}
	}
	return d
}

func (d *driver) apply(txn *tree.Txn) *tree.Result {
	d.now++
	txn.Time, txn.Term = d.now, d.term
	d.tree.Apply(txn, &d.res)
	return &d.res
}

// do applies a write of session 1.
func (d *driver) do(op wire.Op, r wire.Record) *tree.Result { return d.by(1, op, r) }

func (d *driver) by(session int64, op wire.Op, r wire.Record) *tree.Result {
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

// TestErrorsAsTheRealServer quotes what a real server answered.
func TestErrorsAsTheRealServer(t *testing.T) {
	d := drive(t, 1)
	d.do(wire.OpCreate, create("/a", 0))
	d.do(wire.OpCreate, create("/a/b", 0))
	d.do(wire.OpCreate, create("/e", wire.FlagEphemeral))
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
		{wire.OpSetData, raw("\x7f\xff\xff\xff"), -5},
		{wire.OpCreate, acl("digest", "bob:hash"), 0},
	} {
		before := d.tree.LastZxid()
		if r := d.do(c.op, c.req); r.Code != c.want || r.Zxid != before+1 {
			t.Errorf("%v %+v: %v with zxid %d; want %v with the next one, %d", c.op, c.req, r.Code, r.Zxid, c.want, before+1)
		}
	}
}

type raw string

func (r raw) Append(b []byte) []byte { return append(b, r...) }

// TestSequentialNames: "sequence suffix = %010d of parent's count of creates, not
// of children; survives deletes (0,1,2, delete 0, next 3)"; and "cversion +1 per
// create and per delete; child setData does not touch the parent; pzxid bumps on
// create AND delete".
func TestSequentialNames(t *testing.T) {
	d := drive(t, 1)
	d.do(wire.OpCreate, create("/a", 0))
	for i := range 3 {
		if r := d.do(wire.OpCreate2, create("/a/s-", wire.FlagSequential)); r.Path != fmt.Sprintf("/a/s-%010d", i) || r.Stat.Czxid != r.Zxid {
			t.Errorf("%+v", r)
		}
	}
	check := func(cversion int32, pzxid int64) {
		t.Helper()
		if s := d.tree.Node("/a").Stat(); s.Cversion != cversion || s.Pzxid != pzxid {
			t.Errorf("cversion %d pzxid %d, want %d %d", s.Cversion, s.Pzxid, cversion, pzxid)
		}
	}
	check(3, d.tree.LastZxid())
	r := d.do(wire.OpDelete, &wire.DeleteRequest{Path: "/a/s-0000000000", Version: 0})
	check(4, r.Zxid)
	r = d.do(wire.OpCreate, create("/a/s-", wire.FlagSequential))
	if r.Path != "/a/s-0000000003" {
		t.Errorf("after a deletion: %s", r.Path)
	}
	check(5, r.Zxid)
	z := r.Zxid
	d.do(wire.OpSetData, &wire.SetDataRequest{Path: r.Path, Data: []byte("x"), Version: 0})
	check(5, z)
	if r := d.do(wire.OpCreate, create("/a/", wire.FlagSequential)); r.Path != "/a/0000000004" {
		t.Errorf("a name of digits alone: %s %v", r.Path, r.Code)
	}
}

func TestNullDataIsKept(t *testing.T) {
	d := drive(t, 1)
	d.do(wire.OpCreate, &wire.CreateRequest{Path: "/null", ACL: wire.WorldACL()})
	d.do(wire.OpCreate, &wire.CreateRequest{Path: "/empty", Data: []byte{}, ACL: wire.WorldACL()})
	if n, e := d.tree.Node("/null").Data(), d.tree.Node("/empty").Data(); n != nil || e == nil {
		t.Errorf("null is %v, empty is %v", n, e)
	}
}

// A failed multi has no error in its header. The operations before the failed one report 0, and those after it
// RuntimeInconsistency.
func TestMulti(t *testing.T) {
	d := drive(t, 1)
	d.do(wire.OpCreate, create("/a", 0))
	before := image(t, d.tree)
	r := d.do(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{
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
		if m.Op != wire.OpError {
			t.Errorf("result of type %v", m.Op)
		}
		codes = append(codes, m.Err)
	}
	if want := []wire.Code{0, 0, 0, 0, 0, -103, -2}; r.Code != 0 || !slices.Equal(codes, want) || len(r.Changes) > 0 {
		t.Errorf("%v %v, changes %v; want %v", r.Code, codes, r.Changes, want)
	}
	znodes := func(image string) string { return image[:strings.Index(image, "{ID:")] } // the session has counted one more write
	if after := image(t, d.tree); znodes(after) != znodes(before) {
		t.Errorf("a failed multi left its marks:\n%s\nwas\n%s", after, before)
	}
	r = d.do(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{
		{Op: wire.OpCreate2, Create: *create("/b", 0)}, {Op: wire.OpCheck, Path: "/b", Version: 0}, {Op: wire.OpSetData, Path: "/b", Version: 0},
	}})
	if r.Code != 0 || len(r.Multi) != 3 || r.Multi[0].Path != "/b" || r.Multi[0].Stat.Czxid != r.Zxid || r.Multi[2].Stat.Mzxid != r.Zxid || len(r.Changes) != 2 {
		t.Errorf("%+v", r)
	}
	if r := d.do(wire.OpMulti, &wire.MultiRequest{}); r.Code != 0 || len(r.Multi) != 0 {
		t.Errorf("an empty multi: %+v", r)
	}
	if r := d.do(wire.OpMulti, raw("\x00\x00\x00\x63\x00\xff\xff\xff\xff")); r.Code != wire.CodeMarshallingError {
		t.Errorf("a multi of an unknown operation: %v", r.Code)
	}
}

func TestSessions(t *testing.T) {
	d := drive(t, 1, 2)
	d.do(wire.OpCreate, create("/p", 0))
	d.by(2, wire.OpCreate, create("/p/z", wire.FlagEphemeral))
	d.by(2, wire.OpCreate, create("/p/a", wire.FlagEphemeral))
	if got := d.tree.Node("/p/a").Stat().EphemeralOwner; got != 2 || d.tree.EphemeralCount() != 2 {
		t.Errorf("owner %d", got)
	}
	zxid := d.tree.LastZxid()
	for name, txn := range map[string]*tree.Txn{
		"another connection": {Session: 1, Conn: 99, Seq: d.seq[1] + 1, Op: wire.OpSync},
		"a gap":              {Session: 1, Conn: 10, Seq: d.seq[1] + 2, Op: wire.OpSync},
		"a late copy":        {Session: 1, Conn: 10, Seq: d.seq[1], Op: wire.OpSync},
	} {
		if r := d.apply(txn); r.Code != wire.CodeSessionMoved || r.Zxid != zxid {
			t.Errorf("%s: %v", name, r.Code)
		}
	}
	if r := d.apply(&tree.Txn{Session: 2, Conn: 77, Op: wire.OpAttach, Body: make([]byte, 16)}); r.Code != wire.CodeSessionExpired {
		t.Errorf("a bad password: %v", r.Code)
	}
	if r := d.apply(&tree.Txn{Session: 2, Conn: 77, Op: wire.OpAttach, Body: append([]byte{2}, make([]byte, 15)...)}); r.Code != 0 || r.Moved != 20 || r.Zxid != zxid {
		t.Errorf("a move: %+v", r)
	}
	if r := d.apply(&tree.Txn{Session: 2, Op: wire.OpCloseSession, Body: binary.BigEndian.AppendUint64(nil, 20)}); r.Code != wire.CodeSessionMoved || r.Closed != 0 {
		t.Errorf("the end of a session that has moved on: %+v", r)
	}
	r := d.apply(&tree.Txn{Session: 2, Op: wire.OpCloseSession, Body: binary.BigEndian.AppendUint64(nil, 77)})
	if r.Closed != 2 || changes(r) != "[2 /p/a 2 /p/z]" || d.tree.EphemeralCount() != 0 {
		t.Errorf("the end of a session: %+v", r)
	}
	if r := d.by(2, wire.OpSync, &wire.PathRequest{Path: "/"}); r.Code != wire.CodeSessionExpired {
		t.Errorf("a write of an expired session: %v", r.Code)
	}
}

// TestSessionProposedTwice: a server that does not know whether its proposal of a session
// was lost makes it once more. Whatever is done by then stays.
func TestSessionProposedTwice(t *testing.T) {
	d := drive(t, 1)
	rec := wire.SessionRecord{ID: 5, Timeout: 4000, Password: [16]byte{5}}
	for what, txn := range map[string]*tree.Txn{
		"a new one": {Session: 5, Conn: 50, Op: wire.OpCreateSession, Body: rec.Append(nil)},
		"a move":    {Session: 1, Conn: 11, Op: wire.OpAttach, Body: append([]byte{1}, make([]byte, 15)...)},
	} {
		if r := d.apply(txn); r.Code != wire.CodeOK {
			t.Fatalf("%s: %v", what, r.Code)
		}
		if r := d.apply(&tree.Txn{Session: txn.Session, Conn: txn.Conn, Seq: 1, Op: wire.OpCreate, Body: create("/of"+what[:1]+what[2:3], wire.FlagEphemeral).Append(nil)}); r.Code != wire.CodeOK {
			t.Fatalf("%s, a write: %v", what, r.Code)
		}
		zxid := d.tree.LastZxid()
		if r := d.apply(txn); r.Code != wire.CodeOK || r.Zxid != zxid || r.Moved != 0 {
			t.Errorf("%s, again: %+v", what, r)
		}
		if r := d.apply(&tree.Txn{Session: txn.Session, Conn: txn.Conn, Seq: 2, Op: wire.OpSync, Body: wire.AppendString(nil, "/")}); r.Code != wire.CodeOK {
			t.Errorf("%s, the next write: %v", what, r.Code)
		}
	}
}

// changes are those of a transaction in words.
func changes(r *tree.Result) string {
	var all []string
	for _, c := range r.Changes {
		all = append(all, fmt.Sprintf("%d %s", c.Type, c.Path))
	}
	return fmt.Sprint(all)
}

func TestZxid(t *testing.T) {
	d := drive(t, 1)
	if r := d.do(wire.OpCreate, create("/a", 0)); r.Zxid != 1<<32|2 {
		t.Errorf("zxid 0x%x", r.Zxid)
	}
	d.term = 7
	if r := d.do(wire.OpCreate, create("/b", 0)); r.Zxid != 7<<32|1 {
		t.Errorf("zxid 0x%x in a new term", r.Zxid)
	}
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
