package children

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// zooctl creates internal placeholder znodes, which Count must exclude. In a subtree that is too large to scan, Count
// cannot find them all, so it excludes only a placeholder that is a direct child of the subtree's root.
func TestZnodeCountOmitsZnodesThatZooctlCreatesForItself(t *testing.T) {
	t.Parallel()
	conn := clustertest.Dial(t, clustertest.Start(t, 1))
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
