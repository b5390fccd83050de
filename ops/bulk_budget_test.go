package ops_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// createZnodes creates n znodes with values of the given size, and returns their paths.
func createZnodes(t *testing.T, c *ops.Conn, prefix string, n, size int) (paths []string) {
	t.Helper()
	_, err := c.Create(t.Context(), ops.Parent(prefix), nil, ops.CreateOptions{})
	if err != nil {
		require.ErrorIs(t, err, ops.ErrNodeExists, "error from creating the parent znode")
	}

	value := make([]byte, size)
	var writes []wire.MultiOp
	for i := range n {
		paths = append(paths, fmt.Sprintf("%s%04d", prefix, i))
		writes = append(writes, ops.CreateOp(paths[i], value, ops.CreateOptions{}))
	}

	for _, batch := range c.Batches(writes) {
		require.NoError(t, c.Commit(t.Context(), batch))
	}
	return paths
}

// scanSize scans /t and returns the number of descendants and the total size of the values.
func scanSize(ctx context.Context, t *testing.T, c *ops.Conn, opts ops.ScanOptions) (znodes, size int) {
	t.Helper()
	for v, err := range c.Scan(ctx, "/t", opts) {
		require.NoError(t, errors.Join(err, v.Err))
		znodes++
		size += len(v.Data)
	}
	return znodes - 1, size
}

func TestScanLimitsBytesInFlightWhenLargeValuesFollowSmallOnes(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const small, large, size = 1000, 50, 1_000_000
	direct := dial(t, clustertest.Start(t, 1))
	createZnodes(t, direct, "/t/a", small, 0)
	createZnodes(t, direct, "/t/z", large, size)

	for name, k := range map[string]struct {
		opts    ops.ScanOptions
		rules   faultproxy.Rules
		bytes   int
		dropped int // bytes of values that the scan may fetch and discard before it notices that they are large
	}{
		"values":       {opts: ops.ScanOptions{Data: true}, bytes: large * size},
		"with ACLs":    {opts: ops.ScanOptions{Data: true, ACL: true}, bytes: large * size},
		"no multiRead": {opts: ops.ScanOptions{Data: true}, bytes: large * size, rules: faultproxy.Keeper(false)},
		"Stat":         {opts: ops.ScanOptions{Stat: true}, dropped: 16 * size},
		"one level":    {opts: ops.ScanOptions{Stat: true, Depth: 1}, dropped: 16 * size},
	} {
		c, p := behindProxy(t, direct, k.rules)

		znodes, got := scanSize(t.Context(), t, c, k.opts)
		assert.Equal(t, small+large, znodes, "Scan, %s: znodes visited", name)
		assert.Equal(t, k.bytes, got, "Scan, %s: total bytes of values", name)
		assert.LessOrEqual(t, p.Longest.Load(), int64(8<<20), "%s: size of the largest reply", name) // Scan reads znodes in random order, and one request can fetch up to 8 of the 1 MB values
		assert.LessOrEqual(t, p.Peak(), 16<<20, "%s: reply bytes (peak bytes in flight)", name)
		assert.LessOrEqual(t, int(p.ReplyBytes.Load()), k.bytes+k.dropped+size, "%s: reply bytes: ReplyBytes", name)
	}
}

// Apache ZooKeeper caches getData replies on its heap. Using multiRead keeps a bulk read from filling that cache.
func TestBulkReadUsesMultiReadEvenForASingleZnode(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	paths := createZnodes(t, dial(t, servers), "/t/a", 20, 10)
	proxy := wiretest.NewProxy(t, servers)
	c := dial(t, proxy.Addr)
	for _, path := range paths {
		found := must.Get(c.ReadAll(t.Context(), []string{path}, ops.Want{Data: true}))(t)
		require.Len(t, found[0].Data, 10, "ReadAll, %s: Data", path)
	}

	// The first read may be the only one, and the second shares its round trip with the detection of the servers.
	assert.GreaterOrEqual(t, proxy.Counts()[wire.OpMultiRead], len(paths)-2, "number of multiRead requests")
}

// The test reads 3000 empty child lists and then 50 lists of about 1 MB each. The client therefore cannot predict the
// large replies from the earlier ones.
func TestBulkReadOfLongChildListsLimitsBytesInFlight(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	direct := dial(t, clustertest.Start(t, 1))
	paths := createZnodes(t, direct, "/t/a", 1, 0)
	createZnodes(t, direct, "/wide/"+strings.Repeat("n", 1000), 1000, 0)
	paths = append(slices.Repeat(paths, 3000), slices.Repeat([]string{"/wide"}, 50)...)
	c, p := behindProxy(t, direct, faultproxy.Rules{})

	found := must.Get(c.ReadAll(t.Context(), paths, ops.Want{Children: true}))(t)
	assert.Empty(t, found[2999].Children, "ReadAll: Children")
	require.Len(t, found[3000].Children, 1000, "ReadAll: Children")
	assert.LessOrEqual(t, p.Peak(), 16<<20, "ReadAll (peak bytes in flight)")
}

func TestScanUsesFewRequestsAtHighLatency(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	createZnodes(t, direct, "/t/a", 200, 1) // 200 znodes fit in one read batch

	var frames atomic.Int32
	c, _ := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpMultiRead {
			frames.Add(1)
		} else if !strings.HasPrefix(r.Path, "/t/a/") {
			time.Sleep(5 * time.Millisecond) // simulate network latency, also while the server's type is detected
		}
		return faultproxy.Fate{}
	}})

	_, size := scanSize(t.Context(), t, c, ops.ScanOptions{Data: true})
	assert.Equal(t, 200, size, "Scan: total bytes of values")
	assert.LessOrEqual(t, frames.Load(), int32(10), "number of multiRead requests")
}

func TestScanRetriesWithSmallerBatchesAfterDisconnect(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	createZnodes(t, direct, "/t/a", 300, 1)
	c, p := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		return faultproxy.Fate{Cut: len(r.Ops) > 4}
	}})
	_, size := scanSize(t.Context(), t, c, ops.ScanOptions{Data: true})
	assert.Equal(t, 300, size, "Scan: total bytes of values")
	assert.LessOrEqual(t, p.Connections.Load(), int32(5), "Scan: Connections")
}

func TestScanObeysRateLimit(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	createZnodes(t, direct, "/t/a", 500, 1)

	began := time.Now()
	znodes, _ := scanSize(ops.WithPace(t.Context(), ops.Pace{Rate: 1000}), t, direct, ops.ScanOptions{})
	took := time.Since(began)
	assert.Equal(t, 500, znodes, "scan at 1000 znodes per second: znodes visited")
	assert.GreaterOrEqual(t, took, 400*time.Millisecond, "scan at 1000 znodes per second: duration")
}

func TestTreeScanReadsSmallValuesInBatches(t *testing.T) {
	t.Parallel()
	const n = 3000
	direct := dial(t, clustertest.Start(t, 1))
	createZnodes(t, direct, "/t/a", n, 1)

	for _, opts := range []ops.ScanOptions{{Data: true}, {Stat: true}} {
		var frames atomic.Int32
		c, p := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			if r.Op == wire.OpMultiRead {
				frames.Add(1)
			}
			return faultproxy.Fate{}
		}})

		// Besides the batched reads, Scan sends up to 240 requests to estimate the sizes of the znode values. The limit
		// of 400 requests below includes those 240.
		znodes, _ := scanSize(t.Context(), t, c, opts)
		assert.Equal(t, n, znodes, "Scan, %+v: znodes visited", opts)
		assert.LessOrEqual(t, frames.Load(), int32(100), "Scan, %+v: frames", opts)
		assert.LessOrEqual(t, p.Requests.Load(), int32(400), "Scan, %+v: Requests", opts)
	}
}

func TestStatOnlyScanDoesNotFetchLargeValues(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const n, size = 600, 10_000
	direct := dial(t, clustertest.Start(t, 1))
	createZnodes(t, direct, "/t/a", n, size)
	c, p := behindProxy(t, direct, faultproxy.Rules{})

	znodes, _ := scanSize(t.Context(), t, c, ops.ScanOptions{Stat: true})
	assert.Equal(t, n, znodes, "Scan: znodes visited")
	assert.LessOrEqual(t, p.ReplyBytes.Load(), int64(n*size/20), "Scan: ReplyBytes")
}

func TestStatOnlyScanReportsUnreadableZnodes(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	createZnodes(t, c, "/t/a", 400, 3)
	writeOnly := []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}
	must.Get(c.Create(t.Context(), "/t/z", []byte("abc"), ops.CreateOptions{ACL: writeOnly}))(t)

	for _, depth := range []int{0, 1} {
		for v, err := range c.Scan(t.Context(), "/t", ops.ScanOptions{Stat: true, Depth: depth}) {
			require.NoError(t, err)
			denied := v.Path == "/t/z"
			assert.Equal(t, denied, errors.Is(v.Err, ops.ErrNoAuth), "Scan to depth %d, visit %+v", depth, v)
			assert.Nil(t, v.Data, "Scan to depth %d, visit %+v: Data", depth, v)
			if v.Depth == 1 && !denied {
				assert.Equal(t, int32(3), v.Stat.DataLength, "Scan to depth %d, visit %+v: DataLength", depth, v)
			}
		}
	}
}
