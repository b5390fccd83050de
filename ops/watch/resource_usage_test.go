package watch_test

import (
	"context"
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// createMany creates /many with n children. n must be a multiple of 500.
func createMany(t *testing.T, c *ops.Conn, n int) {
	t.Helper()
	must.Get(c.Create(t.Context(), "/many", nil, ops.CreateOptions{}))(t)
	for i := 0; i < n; i += 500 {
		var batch []wire.MultiOp
		for j := range 500 {
			batch = append(batch, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: fmt.Sprintf("/many/%05d", i+j), ACL: wire.WorldACL()}})
		}
		must.Get(c.Multi(t.Context(), batch))(t)
	}
}

func liveBytes() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // emptying a sync.Pool takes two collections
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// At startup, the watcher emits an event for each existing znode. An event takes 272 bytes and a cached znode about
// 220, so keeping the events would exceed the test's limit of 400 bytes per znode.
func TestWatcherDoesNotStoreAnEventForEachPreexistingZnode(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "it measures the client")
	testkind.SkipIfShort(t)

	const znodes, least, most = 10_000, 100, 400
	servers := clustertest.Start(t, 1)
	createMany(t, dial(t, servers), znodes)

	// The watcher's size is measured as the memory that is freed when it is garbage collected. Keep the sessions open
	// until the test ends, so that their buffers are not counted.
	connect := func(context.Context, int64) (*ops.Conn, error) { return dial(t, servers), nil }
	for _, when := range []string{"before", "after"} {
		w := must.Get(watch.Open(t.Context(), connect, watch.Options{Paths: []string{"/many"}, Recursive: true, Initial: true}))(t)
		if when == "after" {
			for events, err := range w.Follow(t.Context(), watch.Limits{Count: znodes + 1}) {
				require.NoError(t, err, "initial events from Follow")
				require.Len(t, events, znodes+1, "initial events from Follow")
				require.Equal(t, "/many", events[0].Path, "initial events from Follow: Path")
			}
		}

		with := liveBytes()
		runtime.KeepAlive(w)
		if each := (with - liveBytes()) / znodes; each < least || each > most {
			t.Errorf("%s the first batch, the watcher holds %d bytes for each znode, want %d to %d", when, each, least, most)
		}
	}
}

// TestRecursiveWatchUsesOneServerWatch checks that 10,000 znodes need only one server-side watch. Apache ZooKeeper
// 3.8 counts that watch twice.
func TestRecursiveWatchUsesOneServerWatch(t *testing.T) {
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
	assert.Equal(t, znodes+1, n, "number of cached znodes")

	got, most := testzk.Watches(t, s.conn.Server()), 2
	if !hasPersistentWatches(t, s.conn) {
		most = 2 * (znodes + 1) // without persistent watches, each znode needs a data watch and a child watch
	}
	assert.GreaterOrEqual(t, got, 1, "number of watches on the server")
	assert.LessOrEqual(t, got, most, "number of watches on the server")
	t.Logf("%d znodes, %d watches", n, got)
}
