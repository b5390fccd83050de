package ops_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

var valuesAndACLs = ops.ScanOptions{Data: true, ACL: true}

// createChains creates n children of /t, each with a child and a grandchild. It returns the paths of the n children.
func createChains(t *testing.T, c *ops.Conn, n int) []string {
	t.Helper()
	tops := createZnodes(t, c, "/t/n", n, 1)

	var writes []ops.Op
	for _, top := range tops {
		writes = append(writes, ops.CreateOp(top+"/a", []byte("aa"), ops.CreateOptions{}), ops.CreateOp(top+"/a/b", nil, ops.CreateOptions{}))
	}
	must.Get(c.Multi(t.Context(), writes))(t)
	return tops
}

// A consistent export finds a child that it lacks by the change in the parent's Stat. In this test, each parent gets
// another child and another ACL version before every request that concerns a parent.
func TestScannedStatIsNoNewerThanChildList(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	parents := createChains(t, direct, 2)
	leaves := createZnodes(t, direct, "/t/leaf", 3, 1)

	changeParents := func() {
		for _, path := range parents {
			_, err := direct.Create(t.Context(), path+"/new", nil, ops.CreateOptions{Sequential: true})
			assert.NoError(t, err, "creating a child of %s", path)
			_, err = direct.SetACL(t.Context(), path, wire.WorldACL(), ops.Any)
			assert.NoError(t, err, "setting the ACL of %s", path)
		}
	}

	for name, test := range map[string]struct {
		roots          []string
		multiReadReply wire.Code
	}{
		"only parents":                {parents, wire.CodeOK},
		"only parents, no multiRead":  {parents, wire.CodeBadArguments},
		"mostly leaves":               {slices.Concat(leaves, parents), wire.CodeOK},
		"mostly leaves, no multiRead": {slices.Concat(leaves, parents), wire.CodeBadArguments},
	} {
		c, _ := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			isAboutParent := func(op wire.MultiOp) bool { return slices.Contains(parents, op.Path) }
			if slices.Contains(parents, r.Path) || slices.ContainsFunc(r.Ops, isAboutParent) {
				changeParents()
			}

			if r.Op == wire.OpMultiRead {
				return faultproxy.Fate{Code: test.multiReadReply}
			}
			return faultproxy.Fate{}
		}})
		c.DetectServers(t.Context())

		for v, err := range c.ScanAll(t.Context(), test.roots, valuesAndACLs) {
			require.NoError(t, err, name)
			assert.LessOrEqual(t, int(v.Stat.NumChildren), len(v.Children), "%s: children in the Stat of %s", name, v.Path)
		}
	}
}

// The value and the child list of a znode are two operations of a multiRead.
func TestScanAdaptsToMultiReadLimits(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	createChains(t, direct, 120)
	want := describeScan(direct.Scan(t.Context(), "/t", valuesAndACLs))
	require.Len(t, want, 1+3*120, "znodes in a scan without a limit")

	for _, maxOps := range []int{1, 2, 3, 25} {
		var plainReads atomic.Int32
		c, _ := behindProxy(t, direct, refuseMultiReads(&plainReads, func(reads []wire.MultiOp) bool { return len(reads) > maxOps }))
		c.DetectServers(t.Context())

		got := describeScan(c.Scan(t.Context(), "/t", valuesAndACLs))
		assert.Equal(t, want, got, "scan with at most %d operations in a multiRead", maxOps)
		if maxOps > 1 {
			assert.LessOrEqual(t, plainReads.Load(), int32(5), "plain reads with at most %d operations in a multiRead", maxOps)
		}
	}
}

// A batch can hold znodes of several levels. Here the children of the first roots are read with the other roots.
func TestScanWithACLsStopsAtItsDepth(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	const n = 600 // a level's first batch has fewer than half as many
	roots := createChains(t, c, n)

	visitsByDepth := make(map[int]int)
	for v, err := range c.ScanAll(t.Context(), roots, ops.ScanOptions{Data: true, ACL: true, Depth: 1}) {
		require.NoError(t, err)
		visitsByDepth[v.Depth]++
	}
	assert.Equal(t, map[int]int{0: n, 1: n}, visitsByDepth, "visits by depth")
}
