package tree_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/wire"
)

func withTTL(path string, flags int32, ttl int64) *wire.CreateTTLRequest {
	return &wire.CreateTTLRequest{CreateRequest: *create(path, flags), TTL: ttl}
}

func TestCreateRejectsInvalidFlagsAndTTL(t *testing.T) {
	for i, c := range []struct {
		op    wire.Op
		r     wire.Record
		rules tree.Rules
		want  wire.Code
	}{
		{wire.OpCreateContainer, create("/a", wire.FlagContainer), 0, 0},
		{wire.OpCreate, create("/a", wire.FlagContainer), 0, 0}, // creates an ordinary znode, as in Apache ZooKeeper
		{wire.OpCreateTTL, withTTL("/a", wire.FlagTTL, 1), 0, 0},
		{wire.OpCreateTTL, withTTL("/a", wire.FlagTTL, 1<<40-1), 0, 0},
		{wire.OpCreateTTL, withTTL("/a", wire.FlagTTL, 1<<40), 0, wire.CodeBadArguments},
		{wire.OpCreateTTL, withTTL("/a", wire.FlagTTL, 0), 0, wire.CodeBadArguments},
		{wire.OpCreateTTL, withTTL("/a", wire.FlagTTL, -1), 0, wire.CodeBadArguments},
		{wire.OpCreateTTL, withTTL("/a", 0, 5), 0, wire.CodeBadArguments},
		{wire.OpCreate, create("/a", wire.FlagTTL), 0, wire.CodeBadArguments},
		{wire.OpCreate, create("/a", wire.FlagTTLSeq), tree.RuleNoTypes, wire.CodeUnimplemented},
		{wire.OpCreateTTL, withTTL("/a", wire.FlagTTL, 1), tree.RuleNoTypes, wire.CodeUnimplemented},
		{wire.OpCreate, create("/a", 7), 0, wire.CodeBadArguments},
	} {
		d := newDriver(t, 1)
		r := d.writeAs(nil, c.rules, c.op, c.r)
		assert.Equal(t, c.want, r.Code, "case %d: %v", i, c.op)
		if r.Code == 0 {
			assert.Zero(t, d.tree.Node("/a").Stat().EphemeralOwner, "case %d: %v: EphemeralOwner", i, c.op)
			if c.op != wire.OpCreate {
				assert.Equal(t, d.tree.Node("/a").Stat(), r.Stat, "case %d: %v: Stat", i, c.op)
			}
		}
		assertInvariants(t, d)
	}

	d := newDriver(t, 1)
	r := d.write(wire.OpCreateTTL, withTTL("/s-", wire.FlagTTLSeq, 9))
	assert.Equal(t, "/s-0000000000", r.Path, "path of a sequential TTL znode")
	d.write(wire.OpCreateContainer, create("/c", 4))
	assert.Equal(t, wire.CodeOK, d.write(wire.OpCreate, create("/c/x", 0)).Code, "create a child of a container")
}

// TestMultiRejectsInvalidCombinationsOfCreateOpcodeAndFlags checks which combinations of create opcode and flags a
// multi accepts, and the opcode in each result.
func TestMultiRejectsInvalidCombinationsOfCreateOpcodeAndFlags(t *testing.T) {
	for i, c := range []struct {
		op    wire.Op
		flags int32
		ttl   int64
		as    wire.Op
		code  wire.Code
	}{
		{wire.OpCreate, 0, 0, wire.OpCreate, 0},
		{wire.OpCreate2, 1, 0, wire.OpCreate2, 0},
		{wire.OpCreateContainer, wire.FlagContainer, 0, wire.OpCreate2, 0},
		{wire.OpCreate, wire.FlagContainer, 0, wire.OpCreate2, 0},
		{wire.OpCreateTTL, wire.FlagTTL, 5, wire.OpCreate2, 0},
		{wire.OpCreateTTL, wire.FlagContainer, 5, wire.OpCreate2, 0},
		{wire.OpCreateTTL, 0, 1 << 50, wire.OpCreate, 0},
		{wire.OpCreateTTL, wire.FlagTTL, 0, wire.OpError, 0},
		{wire.OpCreateTTL, 7, 5, wire.OpError, 0},
		{wire.OpCreate2, wire.FlagTTL, 0, 0, wire.CodeMarshallingError},
		{wire.OpCreate, 7, 0, 0, wire.CodeMarshallingError},
	} {
		d := newDriver(t, 1)
		r := d.write(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{{Op: c.op, Path: "/a", TTL: c.ttl, Create: *create("/a", c.flags)}}})
		assert.Equal(t, c.code, r.Code, "case %d: %v in a multi: Code", i, c.op)
		if c.code == 0 {
			require.Len(t, r.Multi, 1, "case %d: %v in a multi: Multi", i, c.op)
			assert.Equal(t, c.as, r.Multi[0].Op, "case %d: %v in a multi: Op", i, c.op)
		}
		assertInvariants(t, d)
	}
}

func collectable(tr *tree.Tree, now, unused int64) string {
	var all []string
	for n := range tr.Collectable(now, unused) {
		all = append(all, n.Path())
	}
	return fmt.Sprint(all)
}

// A container is deleted once its last child has been deleted. A TTL znode is deleted once its TTL has passed. The
// deletion is skipped if the znode changes after the server has found it to be empty or expired.
func TestEmptyContainersAndExpiredTTLZnodesAreCollected(t *testing.T) {
	d := newDriver(t, 1)
	d.write(wire.OpCreateContainer, create("/c", wire.FlagContainer))
	assert.Equal(t, "[]", collectable(d.tree, 1<<40, 0), "collectable znodes with a container that never had children")
	assert.Equal(t, "[/c]", collectable(d.tree, d.now+100, 50), "collectable znodes with a 50 ms limit for unused containers")

	d.write(wire.OpCreate, create("/c/x", 0))
	assert.Equal(t, "[]", collectable(d.tree, 1<<40, 0), "collectable znodes while the container has a child")
	d.write(wire.OpDelete, &wire.DeleteRequest{Path: "/c/x", Version: -1})
	assert.Equal(t, "[/c]", collectable(d.tree, 0, 0), "collectable znodes after deleting the last child")

	body := d.tree.Node("/c").Collect()
	d.write(wire.OpCreate, create("/c/y", 0))
	collect := func() *tree.Result { return d.apply(&tree.Txn{Op: wire.OpDeleteContainer, Body: body}) }
	r := collect()
	assert.NotEqual(t, wire.CodeOK, r.Code, "collect a container that has a new child: Code")
	assert.Empty(t, r.Changes, "collect a container that has a new child: Changes")
	d.write(wire.OpDelete, &wire.DeleteRequest{Path: "/c/y", Version: -1})
	assert.NotEqual(t, wire.CodeOK, collect().Code, "collect a container that changed after it was selected")

	body = d.tree.Node("/c").Collect()
	r = collect()
	assert.Equal(t, wire.CodeOK, r.Code, "collect an empty container: Code")
	assert.Equal(t, "[2 /c]", formatChanges(r), "collect an empty container")
	assert.Nil(t, d.tree.Node("/c"), "collect an empty container")

	d.write(wire.OpCreateTTL, withTTL("/t", wire.FlagTTL, 100))
	made := d.now
	d.write(wire.OpCreate, create("/t/x", 0))
	assert.Equal(t, "[]", collectable(d.tree, made+1000, 0), "collectable znodes while the TTL znode has a child")
	d.write(wire.OpDelete, &wire.DeleteRequest{Path: "/t/x", Version: -1})
	assert.Equal(t, "[]", collectable(d.tree, made+100, 0), "collectable znodes exactly at the TTL")
	assert.Equal(t, "[/t]", collectable(d.tree, made+101, 0), "collectable znodes just after the TTL")

	d.write(wire.OpSetData, &wire.SetDataRequest{Path: "/t", Version: -1})
	assert.Equal(t, "[]", collectable(d.tree, made+101, 0), "collectable znodes after setData restarted the TTL")

	var b bytes.Buffer
	require.NoError(t, d.tree.Snapshot().WriteTo(&b, func() {}))
	again, err := tree.Load(&b)
	require.NoError(t, err, "collectable znodes after loading a snapshot")
	assert.Equal(t, "[/t]", collectable(again, 1<<40, 0), "collectable znodes after loading a snapshot")

	d.tree.Apply(&tree.Txn{Op: wire.OpDeleteContainer, Body: []byte("/t")}, &d.res)
	assert.Equal(t, wire.CodeMarshallingError, d.res.Code, "malformed deleteContainer")
	assertInvariants(t, d)
}

// TestQuotaUsageCountsZnodesAndBytesInSubtree checks that quota usage is counted as in Apache ZooKeeper, and that hard
// limits apply only if enforcement is enabled.
func TestQuotaUsageCountsZnodesAndBytesInSubtree(t *testing.T) {
	d := newDriver(t, 1)
	d.write(wire.OpCreate, create("/q", 0))
	d.write(wire.OpCreate, create("/q/a", 0))

	mk := func(path, data string) {
		t.Helper()
		r := d.write(wire.OpCreate, &wire.CreateRequest{Path: path, Data: []byte(data), ACL: wire.WorldACL()})
		require.Equal(t, wire.CodeOK, r.Code, "create %s", path)
	}
	mk("/zookeeper/quota/q", "")
	mk("/zookeeper/quota/q/zookeeper_limits", "count=4,bytes=100=;byteHardLimit=20;countHardLimit=5")
	mk("/zookeeper/quota/q/zookeeper_stats", "count=0,bytes=0")

	stats := func(want string) {
		t.Helper()
		if got := string(d.tree.Node("/zookeeper/quota/q/zookeeper_stats").Data()); got != want {
			t.Errorf("stats %q, want %q", got, want)
		}
		assertInvariants(t, d)
	}

	stats("count=2,bytes=2")

	d.write(wire.OpCreate, create("/q/b", 0))
	d.write(wire.OpSetData, &wire.SetDataRequest{Path: "/q/b", Data: []byte("12345"), Version: -1})
	stats("count=3,bytes=7")

	d.write(wire.OpDelete, &wire.DeleteRequest{Path: "/q/a", Version: -1})
	stats("count=2,bytes=6")

	d.write(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{
		{Op: wire.OpCreate, Create: *create("/q/x", 0)}, {Op: wire.OpDelete, Path: "/q/b", Version: -1}, {Op: wire.OpDelete, Path: "/zookeeper/quota/q/zookeeper_limits", Version: -1},
		{Op: wire.OpCheck, Path: "/none", Version: -1},
	}})
	stats("count=2,bytes=6")

	r := d.write(wire.OpSetData, &wire.SetDataRequest{Path: "/q/b", Data: make([]byte, 40), Version: -1})
	assert.Equal(t, wire.CodeOK, r.Code, "exceed a limit that is not enforced: Code")
	assert.NotEmpty(t, r.Over, "exceed a limit that is not enforced: Over")

	d.write(wire.OpSetData, &wire.SetDataRequest{Path: "/q/b", Version: -1})
	r = d.writeAs(nil, tree.RuleHardQuota, wire.OpSetData, &wire.SetDataRequest{Path: "/q/b", Data: make([]byte, 40), Version: -1})
	assert.Equal(t, wire.CodeQuotaExceeded, r.Code, "exceed the hard byte limit")

	for i := range 4 {
		want := wire.CodeOK
		if i == 3 {
			want = wire.CodeQuotaExceeded
		}
		r := d.writeAs(nil, tree.RuleHardQuota, wire.OpCreate, create(fmt.Sprint("/q/n", i), 0))
		assert.Equal(t, want, r.Code, "create when the subtree has %d znodes", i+2)
	}
	stats("count=5,bytes=4")

	var b bytes.Buffer
	require.NoError(t, d.tree.Snapshot().WriteTo(&b, func() {}))
	again, err := tree.Load(&b)
	require.NoError(t, err, "number of quotas after loading a snapshot")
	assert.Equal(t, 1, again.Quotas(), "number of quotas after loading a snapshot")

	d.write(wire.OpDelete, &wire.DeleteRequest{Path: "/zookeeper/quota/q/zookeeper_limits", Version: -1})
	d.write(wire.OpCreate, create("/q/free", 0))
	stats("count=5,bytes=4")
}

// As in Apache ZooKeeper, the quota check for each operation uses the usage from before the multi began. A multi can
// therefore exceed a hard quota.
func TestQuotaCheckIgnoresEarlierOperationsInTheSameMulti(t *testing.T) {
	d := newDriver(t, 1)
	for _, r := range []*wire.CreateRequest{
		create("/q", 0), create("/zookeeper/quota/q", 0),
		{Path: "/zookeeper/quota/q/zookeeper_limits", Data: []byte("count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=2"), ACL: wire.WorldACL()},
		create("/zookeeper/quota/q/zookeeper_stats", 0),
	} {
		require.Equal(t, wire.CodeOK, d.write(wire.OpCreate, r).Code, "create %s", r.Path)
	}

	two := &wire.MultiRequest{Ops: []wire.MultiOp{{Op: wire.OpCreate, Create: *create("/q/a", 0)}, {Op: wire.OpCreate, Create: *create("/q/b", 0)}}}
	assert.Equal(t, wire.CodeOK, d.writeAs(nil, tree.RuleHardQuota, wire.OpMulti, two).Multi[1].Err, "second create in the multi")
	got := string(d.tree.Node("/zookeeper/quota/q/zookeeper_stats").Data())
	assert.Equal(t, "count=3,bytes=3", got, "quota usage after the multi")

	r := d.writeAs(nil, tree.RuleHardQuota, wire.OpCreate, create("/q/c", 0))
	assert.Equal(t, wire.CodeQuotaExceeded, r.Code, "create after the multi")
	assertInvariants(t, d)
}
