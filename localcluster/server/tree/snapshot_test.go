package tree_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server/tree"
	"github.com/zooctl/zooctl/ops/wire"
)

// image is a tree in words, the same for equal trees.
func image(t *testing.T, tr *tree.Tree) string {
	t.Helper()
	var b strings.Builder
	var walk func(string)
	walk = func(p string) {
		n := tr.Node(p)
		fmt.Fprintf(&b, "%s %q %+v %v\n", p, n.Data(), n.Stat(), tr.ACL(n))
		for _, name := range slices.Sorted(n.Children()) {
			walk(strings.TrimSuffix(p, "/") + "/" + name)
		}
	}
	walk("/")
	ids := map[int64]tree.Session{}
	for s := range tr.Sessions() {
		ids[s.ID] = s
	}
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		fmt.Fprintf(&b, "%+v\n", ids[id])
	}
	fmt.Fprintf(&b, "%d znodes, %d bytes, %d ephemerals\n", tr.NodeCount(), tr.DataSize(), tr.EphemeralCount())
	return b.String()
}

// script makes random transactions, about half of which succeed.
func script(seed uint64, n int) []tree.Txn {
	rnd := rand.New(rand.NewPCG(seed, 0))
	path := func() string {
		p := ""
		for range 1 + rnd.IntN(3) {
			p += "/" + string(rune('a'+rnd.IntN(4)))
		}
		return p
	}
	lists := [][]wire.ACL{wire.WorldACL(), {{Perms: 31, Scheme: "digest", ID: "u0:h"}, {Perms: 1, Scheme: "world", ID: "anyone"}}, {{Perms: 31, Scheme: "auth"}}, {{Perms: 31, Scheme: "ip", ID: "127.0.0.0/8"}}}
	seqs := map[int64]uint32{}
	var txns []tree.Txn
	for id := int64(1); id <= 3; id++ {
		rec := wire.SessionRecord{ID: id}
		txns = append(txns, tree.Txn{Session: id, Conn: uint64(id), Op: wire.OpCreateSession, Body: rec.Append(nil)})
	}
	one := func() wire.MultiOp {
		switch rnd.IntN(7) {
		case 0, 1:
			r := create(path(), int32(rnd.IntN(4)))
			if rnd.IntN(3) == 0 {
				r.ACL = lists[rnd.IntN(len(lists))]
			}
			return wire.MultiOp{Op: wire.OpCreate, Create: *r}
		case 5:
			return wire.MultiOp{Op: wire.OpCreateTTL, Create: *create(path(), wire.FlagTTL), TTL: 5}
		case 6:
			name := []string{"", "/zookeeper_limits", "/zookeeper_stats"}[rnd.IntN(3)]
			return wire.MultiOp{Op: wire.OpCreateContainer, Create: *create("/zookeeper/quota/"+string(rune('a'+rnd.IntN(2)))+name, 0)}
		case 2:
			return wire.MultiOp{Op: wire.OpDelete, Path: path(), Version: int32(rnd.IntN(3)) - 1}
		case 3:
			return wire.MultiOp{Op: wire.OpCheck, Path: path(), Version: -1}
		}
		return wire.MultiOp{Op: wire.OpSetData, Path: path(), Data: []byte(path()), Version: int32(rnd.IntN(3)) - 1}
	}
	for range n {
		id := 1 + rnd.Int64N(3)
		seqs[id]++
		txn := tree.Txn{Session: id, Conn: uint64(id), Seq: seqs[id], Term: 1, Time: rnd.Int64N(1000), Op: wire.OpMulti}
		m := wire.MultiRequest{Ops: []wire.MultiOp{one()}}
		for rnd.IntN(2) == 0 {
			m.Ops = append(m.Ops, one())
		}
		txn.Body = m.Append(nil)
		txn.Who = who("ip", "127.0.0.1", "digest", fmt.Sprintf("u%d:h", rnd.IntN(2)))
		if rnd.IntN(8) == 0 {
			acl := wire.SetACLRequest{Path: path(), ACL: lists[rnd.IntN(len(lists))], Version: -1}
			txn.Op, txn.Body = wire.OpSetACL, acl.Append(nil)
		}
		txns = append(txns, txn)
	}
	return txns
}

// TestSameInputSameOutput applies one script to two trees, takes snapshots on the
// way while more is being applied, and finds each to be the tree of its moment.
func TestSameInputSameOutput(t *testing.T) {
	testkind.Slow(t)
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rnd := rand.New(rand.NewPCG(seed, 1))
	a, b := tree.New(), tree.New()
	var ra, rb tree.Result
	txns := script(seed, 3000)
	next := 0
	step := func(n int) {
		for ; n > 0 && next < len(txns); n-- {
			x, y := txns[next], txns[next]
			a.Apply(&x, &ra)
			b.Apply(&y, &rb)
			if fmt.Sprint(ra) != fmt.Sprint(rb) {
				t.Fatalf("transaction %d: %+v and %+v", next, ra, rb)
			}
			if err := a.Sound(); err != nil {
				t.Fatalf("transaction %d: %+v: %v", next, txns[next], err)
			}
			next++
		}
	}
	for next < len(txns) {
		step(rnd.IntN(100))
		want := image(t, a)
		first := a.Snapshot()
		step(rnd.IntN(30))
		later := image(t, a)
		second := a.Snapshot() // two at once
		var one, two bytes.Buffer
		// The walk yields every few hundred znodes; a step before it starts does the same.
		step(rnd.IntN(30))
		if err := first.WriteTo(&one, func() { step(5) }); err != nil {
			t.Fatal(err)
		}
		if err := second.WriteTo(&two, func() { step(5) }); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			b    *bytes.Buffer
			want string
		}{{&one, want}, {&two, later}} {
			got, err := tree.Load(c.b)
			if err != nil {
				t.Fatal(err)
			}
			if img := image(t, got); img != c.want {
				t.Fatalf("snapshot:\n%s\nwant:\n%s", img, c.want)
			}
		}
	}
	if image(t, a) != image(t, b) {
		t.Error("the trees differ")
	}
}

// TestSnapshotYieldsByBytes: a few large znodes take as long as many small ones, and
// no request may wait for all of them: a leader that waits is replaced.
func TestSnapshotYieldsByBytes(t *testing.T) {
	d := drive(t, 1)
	for i := range 100 {
		c := create(fmt.Sprintf("/n%d", i), 0)
		c.Data = make([]byte, 100_000)
		d.do(wire.OpCreate, c)
	}
	yields, most, before := 0, 0, 0
	var b bytes.Buffer
	err := d.tree.Snapshot().WriteTo(&b, func() {
		yields++
		most, before = max(most, b.Len()-before), b.Len()
	})
	if err != nil || yields == 0 || most > 1<<20 {
		t.Errorf("%d yields, %d bytes between two of them, %v", yields, most, err)
	}
}

// TestSnapshotYields applies while a large tree is walked.
func TestSnapshotYields(t *testing.T) {
	d := drive(t, 1)
	for i := range 3000 {
		d.do(wire.OpCreate, create(fmt.Sprintf("/n%d", i), 0))
	}
	want := image(t, d.tree)
	yields := 0
	var b bytes.Buffer
	err := d.tree.Snapshot().WriteTo(&b, func() {
		yields++
		d.do(wire.OpSetData, &wire.SetDataRequest{Path: fmt.Sprintf("/n%d", yields), Version: -1})
		d.do(wire.OpDelete, &wire.DeleteRequest{Path: fmt.Sprintf("/n%d", 2000+yields), Version: -1})
		d.do(wire.OpCreate, create(fmt.Sprintf("/new%d", yields), 0))
	})
	if err != nil || yields == 0 {
		t.Fatal(yields, err)
	}
	got, err := tree.Load(bytes.NewReader(b.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	if image(t, got) != want {
		t.Error("the snapshot is not the tree of its moment")
	}
	for _, at := range []int{0, 20, b.Len() / 2, b.Len() - 1} {
		bad := bytes.Clone(b.Bytes())
		bad[at] ^= 0x40
		if _, err := tree.Load(bytes.NewReader(bad)); err == nil {
			t.Errorf("a flipped bit at %d was not found", at)
		}
		if _, err := tree.Load(bytes.NewReader(b.Bytes()[:at])); err == nil {
			t.Errorf("a snapshot cut at %d was not found", at)
		}
	}
}

func FuzzLoad(f *testing.F) {
	var b bytes.Buffer
	if err := tree.New().Snapshot().WriteTo(&b, func() {}); err != nil {
		f.Fatal(err)
	}
	f.Add(b.Bytes())
	f.Fuzz(func(t *testing.T, in []byte) {
		if tr, err := tree.Load(bytes.NewReader(in)); err == nil {
			image(t, tr)
			if err := tr.Sound(); err != nil {
				t.Error(err)
			}
		}
	})
}

// FuzzApply feeds garbage bodies; the tree must stay whole.
func FuzzApply(f *testing.F) {
	f.Add(int32(1), create("/a", 3).Append(nil))
	m := wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpCreate, Create: *create("/a", 0)}, {Op: wire.OpDelete, Path: "/b", Version: -1}}}
	f.Add(int32(14), m.Append(nil))
	f.Fuzz(func(t *testing.T, op int32, body []byte) {
		d := drive(t, 1)
		d.do(wire.Op(op), raw(body))
		img := image(t, d.tree)
		sound(t, d)
		var b bytes.Buffer
		if err := d.tree.Snapshot().WriteTo(&b, func() {}); err != nil {
			t.Fatal(err)
		}
		again, err := tree.Load(&b)
		if err != nil {
			t.Fatal(err)
		}
		if image(t, again) != img {
			t.Error("the snapshot differs from the tree")
		}
	})
}
