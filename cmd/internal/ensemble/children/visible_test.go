package children

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// zooctl creates internal placeholder znodes, which Count must exclude. In a subtree that is too large to scan, Count
// cannot find them all, so it excludes only a placeholder that is a direct child of the subtree's root.
func TestZnodeCountOmitsZnodesThatZooctlCreatesForItself(t *testing.T) {
	t.Parallel()
	conn := testzk.Dial(t, clustertest.Start(t, 1))

	for root, c := range map[string]struct {
		names, want int
	}{
		"/large": {MaxScannedZnodes, MaxScannedZnodes + 2}, // this subtree is too large to walk, so the count includes the placeholder znode under /large/a
		"/small": {10, 11},
	} {
		txn := []ops.Op{}
		for _, path := range []string{"", "/" + recipelayout.Placeholder, "/a", "/a/" + recipelayout.Placeholder} {
			txn = append(txn, ops.CreateOp(root+path, nil, ops.CreateOptions{}))
		}
		for i := range c.names {
			txn = append(txn, ops.CreateOp(fmt.Sprint(root, "/a/", i), nil, ops.CreateOptions{}))
		}
		for _, batch := range conn.Batches(txn) {
			must.Get(conn.Multi(t.Context(), batch))(t)
		}

		n, err := (&Counter{Walkable: MaxScannedZnodes}).Count(t.Context(), conn, root)
		assert.NoError(t, err, "Count %s", root)
		assert.Equal(t, c.want, n, "Count %s", root)
	}
}

func TestPrefetchChangesNoCountAndNoError(t *testing.T) {
	t.Parallel()
	direct, ctx := testzk.Dial(t, clustertest.Start(t, 1)), t.Context()
	const placeholder = "/" + recipelayout.Placeholder

	created := []string{"/leaf", "/flat", "/flat/a", "/flat" + placeholder, "/denied", "/part", "/part/denied", "/part/denied/a", "/wide", "/wide/a"}
	for i := range maxPrefetchedZnodes {
		created = append(created, fmt.Sprint("/wide/a/", i))
	}
	paths := []string{"/leaf", "/none", "/flat", "/denied", "relative", "/part", "/wide", "/flat", "/n0/a"}
	for i := range maxPathsWithoutPrefetch {
		root := fmt.Sprint("/n", i)
		created = append(created, root, root+placeholder, root+"/a", root+"/a"+placeholder, root+"/a/b")
		paths = append(paths, root)
	}

	var txn []ops.Op
	for _, path := range created {
		txn = append(txn, ops.CreateOp(path, nil, ops.CreateOptions{}))
	}
	must.Get(direct.Multi(ctx, txn))(t)
	for _, path := range []string{"/denied", "/part/denied"} {
		must.Get(direct.SetACL(ctx, path, []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}, ops.Any))(t)
		defer func() { must.Get(direct.SetACL(ctx, path, wire.WorldACL(), ops.Any))(t) }()
	}

	countAll := func(c *Counter, conn *ops.Conn) (results []string) {
		for _, path := range paths {
			n, err := c.Count(ctx, conn, path)
			results = append(results, fmt.Sprintf("%s: %d, %v", path, n, err))
		}
		return results
	}
	const budget = 20 // runs out halfway through the list
	want := countAll(&Counter{Walkable: budget}, direct)

	proxy := wiretest.NewProxy(t, direct.Server())
	conn := testzk.Dial(t, proxy.Addr)
	counter := &Counter{Walkable: budget}
	require.NoError(t, counter.Prefetch(ctx, conn, paths), "Prefetch")

	assert.Equal(t, want, countAll(counter, conn), "counts after Prefetch")
	assert.Equal(t, 4, proxy.Counts()[wire.OpGetAllChildrenNumber], "counts requested from the server, for /none, /denied, /part and /wide")
}
