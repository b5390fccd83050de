package watch_test

import (
	"context"
	"fmt"
	"runtime"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/ops/wire"
)

// createMany creates /many with n children, a multiple of 500.
func createMany(t *testing.T, c *ops.Conn, n int) {
	t.Helper()
	check[string](t)(c.Create(t.Context(), "/many", nil, ops.CreateOptions{}))
	for i := 0; i < n; i += 500 {
		var batch []wire.MultiOp
		for j := range 500 {
			batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("/many/%05d", i+j), ACL: wire.WorldACL()}})
		}
		check[[]wire.MultiResult](t)(c.Multi(t.Context(), batch))
	}
}

func liveBytes() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // pools are emptied in two steps
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// An event takes 272 bytes, and a znode of the mirror about 220.
func TestInitialEventsTakeMemoryOnlyWhileTheCallerHasThem(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "it measures the client")
	testkind.SkipIfShort(t)
	const znodes, least, most = 10_000, 100, 400
	servers := clustertest.Start(t, 1)
	createMany(t, dial(t, servers), znodes)
	// The sessions stay open to the end of the test, so that their buffers do not count.
	connect := func(context.Context, int64) (*ops.Conn, error) { return dial(t, servers), nil }
	for _, when := range []string{"before", "after"} {
		w := check[*watch.Watcher](t)(watch.Open(t.Context(), connect, watch.Options{Paths: []string{"/many"}, Recursive: true, Initial: true}))
		if when == "after" {
			for events, err := range w.Follow(t.Context(), watch.Limits{Count: znodes + 1}) {
				if err != nil || len(events) != znodes+1 || events[0].Path != "/many" {
					t.Fatalf("%d events: %v", len(events), err)
				}
			}
		}
		with := liveBytes()
		runtime.KeepAlive(w)
		if each := (with - liveBytes()) / znodes; each < least || each > most {
			t.Errorf("%s the first batch, the watcher holds %d bytes for each znode, want %d to %d", when, each, least, most)
		}
	}
}

// TestSubtreeTakesOneWatch watches 10,000 znodes: the server keeps one watch for them, which Apache
// ZooKeeper 3.8 counts as two.
func TestSubtreeTakesOneWatch(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const znodes = 10_000
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	createMany(t, c, znodes)
	catchUp(t, servers)
	s := open(t, servers, watch.Options{Paths: []string{"/many"}, Recursive: true})
	n := 0
	for range s.All() {
		n++
	}
	if n != znodes+1 {
		t.Errorf("%d znodes in the mirror", n)
	}
	got, most := clustertest.Watches(t, s.conn.Server()), 2
	if !stays(t, s.conn) {
		most = 2 * (znodes + 1) // servers without addWatch: one for the data and one for the names of each
	}
	if got < 1 || got > most {
		t.Errorf("the server keeps %d watches", got)
	}
	t.Logf("%d znodes, %d watches", n, got)
}
