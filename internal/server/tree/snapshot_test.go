package tree_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
)

// dumpTree returns a text form of the tree for comparisons.
func dumpTree(t *testing.T, tr *tree.Tree) string {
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

// randomTxns returns random transactions, about half of which succeed.
func randomTxns(seed uint64, n int) []tree.Txn {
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
		txn.Who = identities("ip", "127.0.0.1", "digest", fmt.Sprintf("u%d:h", rnd.IntN(2)))
		if rnd.IntN(8) == 0 {
			acl := wire.SetACLRequest{Path: path(), ACL: lists[rnd.IntN(len(lists))], Version: -1}
			txn.Op, txn.Body = wire.OpSetACL, acl.Append(nil)
		}
		txns = append(txns, txn)
	}
	return txns
}

// The test applies the same random transactions to two trees and compares the results. Snapshots are written while the
// transactions are applied, and each snapshot must contain the tree as it was when that snapshot began.
func TestApplyingTransactionsIsDeterministic(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rnd := rand.New(rand.NewPCG(seed, 1))

	a, b := tree.New(), tree.New()
	var ra, rb tree.Result
	txns := randomTxns(seed, 3000)
	next := 0

	step := func(n int) {
		for ; n > 0 && next < len(txns); n-- {
			x, y := txns[next], txns[next]
			a.Apply(&x, &ra)
			b.Apply(&y, &rb)
			if fmt.Sprint(ra) != fmt.Sprint(rb) {
				t.Fatalf("transaction %d: got different results on the two trees: %+v and %+v", next, ra, rb)
			}
			if err := a.CheckInvariants(); err != nil {
				t.Fatalf("invariant violated after transaction %d (%+v): %v", next, txns[next], err)
			}
			next++
		}
	}

	for next < len(txns) {
		step(rnd.IntN(100))
		want := dumpTree(t, a)
		first := a.Snapshot()
		step(rnd.IntN(30))
		later := dumpTree(t, a)
		second := a.Snapshot() // two snapshots are now in progress

		var one, two bytes.Buffer
		// Modify the tree here as well as in the callbacks passed to WriteTo. For a small tree the callbacks may never
		// run, because WriteTo calls them only once per few hundred znodes.
		step(rnd.IntN(30))
		require.NoError(t, first.WriteTo(&one, func() { step(5) }))
		require.NoError(t, second.WriteTo(&two, func() { step(5) }))

		for _, c := range []struct {
			b    *bytes.Buffer
			want string
		}{{&one, want}, {&two, later}} {
			got := must.Get(tree.Load(c.b))(t)
			require.Equal(t, c.want, dumpTree(t, got), "tree loaded from the snapshot")
		}
	}

	assert.Equal(t, dumpTree(t, b), dumpTree(t, a), "trees after the same transactions")
}

// Writing a snapshot must pause for other work after a certain number of bytes, even if few znodes were written.
// Otherwise large znodes could block the leader long enough to cause an election.
func TestWritingSnapshotPausesAtLeastOncePerMegabyte(t *testing.T) {
	d := newDriver(t, 1)
	for i := range 100 {
		c := create(fmt.Sprintf("/n%d", i), 0)
		c.Data = make([]byte, 100_000)
		d.write(wire.OpCreate, c)
	}

	yields, most, before := 0, 0, 0
	var b bytes.Buffer
	err := d.tree.Snapshot().WriteTo(&b, func() {
		yields++
		most, before = max(most, b.Len()-before), b.Len()
	})
	require.NoError(t, err)
	assert.NotZero(t, yields, "number of yields")
	assert.LessOrEqual(t, most, 1<<20, "bytes written between two yields")
}

// TestSnapshotOmitsChangesMadeWhileItIsBeingWritten checks that a snapshot omits changes made while it is being
// written, and that Load rejects a corrupt or truncated snapshot.
func TestSnapshotOmitsChangesMadeWhileItIsBeingWritten(t *testing.T) {
	d := newDriver(t, 1)
	for i := range 3000 {
		d.write(wire.OpCreate, create(fmt.Sprintf("/n%d", i), 0))
	}
	want := dumpTree(t, d.tree)

	yields := 0
	var b bytes.Buffer
	err := d.tree.Snapshot().WriteTo(&b, func() {
		yields++
		d.write(wire.OpSetData, &wire.SetDataRequest{Path: fmt.Sprintf("/n%d", yields), Version: -1})
		d.write(wire.OpDelete, &wire.DeleteRequest{Path: fmt.Sprintf("/n%d", 2000+yields), Version: -1})
		d.write(wire.OpCreate, create(fmt.Sprintf("/new%d", yields), 0))
	})
	require.NoError(t, err, "WriteTo must succeed and yield")
	require.NotZero(t, yields, "WriteTo must succeed and yield")

	got := must.Get(tree.Load(bytes.NewReader(b.Bytes())))(t)
	assert.Equal(t, want, dumpTree(t, got), "tree loaded from the snapshot")

	for _, at := range []int{0, 20, b.Len() / 2, b.Len() - 1} {
		bad := bytes.Clone(b.Bytes())
		bad[at] ^= 0x40
		_, err := tree.Load(bytes.NewReader(bad))
		assert.Error(t, err, "load a snapshot with a flipped bit at offset %d", at)
		_, err = tree.Load(bytes.NewReader(b.Bytes()[:at]))
		assert.Error(t, err, "load a snapshot truncated at offset %d", at)
	}
}

func FuzzLoad(f *testing.F) {
	var b bytes.Buffer
	require.NoError(f, tree.New().Snapshot().WriteTo(&b, func() {}))
	f.Add(b.Bytes())
	f.Fuzz(func(t *testing.T, in []byte) {
		if tr, err := tree.Load(bytes.NewReader(in)); err == nil {
			dumpTree(t, tr)
			assert.NoError(t, tr.CheckInvariants())
		}
	})
}

// FuzzApply checks that arbitrary request bodies leave the tree consistent.
func FuzzApply(f *testing.F) {
	f.Add(int32(1), create("/a", 3).Append(nil))
	m := wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpCreate, Create: *create("/a", 0)}, {Op: wire.OpDelete, Path: "/b", Version: -1}}}
	f.Add(int32(14), m.Append(nil))

	f.Fuzz(func(t *testing.T, op int32, body []byte) {
		d := newDriver(t, 1)
		d.write(wire.Op(op), rawRecord(body))
		img := dumpTree(t, d.tree)
		assertInvariants(t, d)

		var b bytes.Buffer
		require.NoError(t, d.tree.Snapshot().WriteTo(&b, func() {}))
		again := must.Get(tree.Load(&b))(t)
		assert.Equal(t, img, dumpTree(t, again), "tree loaded from the snapshot")
	})
}
