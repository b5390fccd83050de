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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

// plant creates n znodes with values of a size, and returns their paths.
func plant(t *testing.T, c *ops.Conn, prefix string, n, size int) (paths []string) {
	t.Helper()
	if _, err := c.Create(t.Context(), ops.Parent(prefix), nil, ops.CreateOptions{}); err != nil && !errors.Is(err, ops.ErrNodeExists) {
		t.Fatal(err)
	}
	value := make([]byte, size)
	var writes []wire.MultiOp
	for i := range n {
		paths = append(paths, fmt.Sprintf("%s%04d", prefix, i))
		writes = append(writes, ops.CreateOp(paths[i], value, ops.CreateOptions{}))
	}
	for _, batch := range c.Batches(writes) {
		must(0, c.Commit(t.Context(), batch))(t)
	}
	return paths
}

// scanSize returns the number of znodes below /t, and the bytes of the values that a scan returns.
func scanSize(ctx context.Context, t *testing.T, c *ops.Conn, opts ops.ScanOptions) (znodes, size int) {
	t.Helper()
	for v, err := range c.Scan(ctx, "/t", opts) {
		must(0, errors.Join(err, v.Err))(t)
		znodes++
		size += len(v.Data)
	}
	return znodes - 1, size
}

func TestLargeValuesAfterSmallOnesStayWithinTheBudget(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const small, large, size = 1000, 50, 1_000_000
	direct := dial(t, clustertest.Start(t, 1))
	plant(t, direct, "/t/a", small, 0)
	plant(t, direct, "/t/z", large, size)
	for name, k := range map[string]struct {
		opts    ops.ScanOptions
		rules   faultproxy.Rules
		bytes   int
		dropped int // of values that come with a Stat, until the scan finds them large
	}{
		"values":       {opts: ops.ScanOptions{Data: true}, bytes: large * size},
		"with ACLs":    {opts: ops.ScanOptions{Data: true, ACL: true}, bytes: large * size},
		"no multiRead": {opts: ops.ScanOptions{Data: true}, bytes: large * size, rules: faultproxy.Keeper(false)},
		"Stat":         {opts: ops.ScanOptions{Stat: true}, dropped: 16 * size},
		"one level":    {opts: ops.ScanOptions{Stat: true, Depth: 1}, dropped: 16 * size},
	} {
		c, p := behindProxy(t, direct, k.rules)
		if znodes, got := scanSize(t.Context(), t, c, k.opts); znodes != small+large || got != k.bytes {
			t.Errorf("%s: %d znodes with %d bytes", name, znodes, got)
		}
		if n := p.Longest.Load(); n > 8<<20 { // the order is random, and a request may ask for 8 values of any size
			t.Errorf("%s: a reply has %d bytes", name, n)
		}
		if p.Peak() > 16<<20 || int(p.ReplyBytes.Load()) > k.bytes+k.dropped+size {
			t.Errorf("%s: %d bytes in flight, %d in all", name, p.Peak(), p.ReplyBytes.Load())
		}
	}
}

// TestValuesReadInTurnPassTheServersCache: Apache ZooKeeper keeps the replies to getData in its heap.
func TestValuesReadInTurnPassTheServersCache(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	paths := plant(t, dial(t, servers), "/t/a", 20, 10)
	proxy := wiretest.NewProxy(t, servers)
	c := dial(t, proxy.Addr)
	for _, path := range paths {
		found := must(c.ReadAll(t.Context(), []string{path}, ops.Want{Data: true}))(t)
		if len(found[0].Data) != 10 {
			t.Fatalf("%s: %+v", path, found[0])
		}
	}
	if n := proxy.Counts()[wire.OpMultiRead]; n < len(paths)-1 {
		t.Errorf("%d of %d values were read by multiRead", n, len(paths))
	}
}

func TestLongListsAfterShortOnesStayWithinTheBudget(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	paths := plant(t, direct, "/t/a", 1, 0)
	plant(t, direct, "/wide/"+strings.Repeat("n", 1000), 1000, 0)
	paths = append(slices.Repeat(paths, 3000), slices.Repeat([]string{"/wide"}, 50)...)
	c, p := behindProxy(t, direct, faultproxy.Rules{})
	found := must(c.ReadAll(t.Context(), paths, ops.Want{Children: true}))(t)
	if len(found[2999].Children) != 0 || len(found[3000].Children) != 1000 || p.Peak() > 16<<20 {
		t.Errorf("%d and %d children, %d bytes in flight", len(found[2999].Children), len(found[3000].Children), p.Peak())
	}
}

func TestDistantServerIsAskedForSizesFirst(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	plant(t, direct, "/t/a", 200, 1) // one batch of the scan, which follows the slow requests
	var frames atomic.Int32
	c, _ := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpMultiRead {
			frames.Add(1)
		} else if r.Path == "/t" {
			time.Sleep(5 * time.Millisecond) // the distance
		}
		return faultproxy.Fate{}
	}})
	if _, size := scanSize(t.Context(), t, c, ops.ScanOptions{Data: true}); size != 200 || frames.Load() > 10 {
		t.Errorf("%d values in %d requests", size, frames.Load())
	}
}

func TestRequestThatCostAConnectionIsRepeatedSmaller(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	plant(t, direct, "/t/a", 300, 1)
	c, p := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		return faultproxy.Fate{Cut: len(r.Ops) > 4}
	}})
	if _, size := scanSize(t.Context(), t, c, ops.ScanOptions{Data: true}); size != 300 || p.Connections.Load() > 5 {
		t.Errorf("%d values over %d connections", size, p.Connections.Load())
	}
}

func TestPace(t *testing.T) {
	t.Parallel()
	direct := dial(t, clustertest.Start(t, 1))
	plant(t, direct, "/t/a", 500, 1)
	began := time.Now()
	znodes, _ := scanSize(ops.WithPace(t.Context(), ops.Pace{Rate: 1000}), t, direct, ops.ScanOptions{})
	if took := time.Since(began); znodes != 500 || took < 400*time.Millisecond {
		t.Errorf("%d znodes in %v at 1000 per second", znodes, took)
	}
}

func TestSmallValuesShareRequests(t *testing.T) {
	t.Parallel()
	const n = 3000
	direct := dial(t, clustertest.Start(t, 1))
	plant(t, direct, "/t/a", n, 1)
	for _, opts := range []ops.ScanOptions{{Data: true}, {Stat: true}} {
		var frames atomic.Int32
		c, p := behindProxy(t, direct, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			if r.Op == wire.OpMultiRead {
				frames.Add(1)
			}
			return faultproxy.Fate{}
		}})
		// The first 240 znodes of a level may get a request each, for their sizes.
		if znodes, _ := scanSize(t.Context(), t, c, opts); znodes != n || frames.Load() > 100 || p.Requests.Load() > 400 {
			t.Errorf("%+v: %d znodes in %d requests, of which %d are multiRead", opts, znodes, p.Requests.Load(), frames.Load())
		}
	}
}

func TestScanForStatsLeavesLargeValuesOnTheServer(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const n, size = 600, 10_000
	direct := dial(t, clustertest.Start(t, 1))
	plant(t, direct, "/t/a", n, size)
	c, p := behindProxy(t, direct, faultproxy.Rules{})
	if znodes, _ := scanSize(t.Context(), t, c, ops.ScanOptions{Stat: true}); znodes != n || p.ReplyBytes.Load() > n*size/20 {
		t.Errorf("%d znodes in %d bytes of replies", znodes, p.ReplyBytes.Load())
	}
}

func TestScanForStatsNamesUnreadableZnodesAmongSmallOnes(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	plant(t, c, "/t/a", 400, 3)
	writeOnly := []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, Scheme: "world", ID: "anyone"}}
	must(c.Create(t.Context(), "/t/z", []byte("abc"), ops.CreateOptions{ACL: writeOnly}))(t)
	for _, depth := range []int{0, 1} {
		for v, err := range c.Scan(t.Context(), "/t", ops.ScanOptions{Stat: true, Depth: depth}) {
			must(0, err)(t)
			denied := v.Path == "/t/z"
			if errors.Is(v.Err, ops.ErrNoAuth) != denied || v.Data != nil || (v.Depth == 1 && !denied && v.Stat.DataLength != 3) {
				t.Errorf("depth %d: %+v", depth, v)
			}
		}
	}
}
