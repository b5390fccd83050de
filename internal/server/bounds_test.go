package server_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

func TestDataDirMayContainGlobCharacters(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	for _, name := range []string{"zk [test]", "a*b?", "open[", `back\slash`} {
		if runtime.GOOS == "windows" && strings.Contains(name, "*") { // Windows does not allow "*" in a directory name
			continue
		}

		dir := filepath.Join(t.TempDir(), name)
		e := startWith(t, 1, 0, func(_ int, cfg *server.Config) { cfg.DataDir, cfg.SnapCount = dir, 5 })
		c := wiretest.Connect(t, e.clients[0], sessionMillis)
		for i := range 20 {
			c.Must(wire.OpCreate, wiretest.Create(fmt.Sprint("/n", i), name, 0))
		}

		e.stop(0)
		e.restart(0)

		c = wiretest.Connect(t, e.clients[0], sessionMillis)
		data, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/n19")))
		assert.Equal(t, name, data, "data after a restart in the directory %q", name)
		e.stop(0)
	}
}

// The test pipelines reads whose replies exceed the connection's buffer limit, so the server must apply backpressure.
// Each read must see the write that was sent before it, but not the write that was sent after it.
func TestPipelinedRequestsStayInOrderWhenRepliesAreLarge(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const rounds, reads = 2, 80
	e := startEnsemble(t, 1, 0)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/big", strings.Repeat("x", 1_000_000), 0))

	for range rounds {
		c.Send(wire.OpSetACL, &wire.SetACLRequest{Path: "/big", ACL: wire.WorldACL(), Version: -1})
		for range reads {
			c.Send(wire.OpGetData, wiretest.Read("/big"))
		}
	}

	for round := range int32(rounds) {
		c.Recv()
		for range reads {
			_, stat := wiretest.Data(t, c.Recv())
			require.Equal(t, round+1, stat.Aversion, "ACL version seen by a pipelined read")
		}
	}
}

func TestConnectionWithTooManyUnreadRepliesIsClosed(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const reads, rounds = 100, 5
	e := startEnsemble(t, 1, 0)
	other := wiretest.Connect(t, e.clients[0], sessionMillis)
	other.Must(wire.OpCreate, wiretest.Create("/long", "", 0))
	for i := range 10 { // long child names make getChildren replies larger than the server estimates
		other.Must(wire.OpCreate, wiretest.Create(fmt.Sprint("/long/", i, strings.Repeat("x", 100_000)), "", 0))
	}

	burst := wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpSetData}, &wire.SetDataRequest{Path: "/long", Version: -1})
	for i := range int32(reads) {
		burst = append(burst, wire.Frame(&wire.RequestHeader{Xid: 2 + i, Op: wire.OpGetChildren}, wiretest.Read("/long"))...)
	}

	greedy := wiretest.Connect(t, e.clients[0], sessionMillis)
	for range rounds { // retry, because the replies pile up only if the reads arrive while setData is pending
		must.Get(greedy.Conn.Write(burst))(t)
		for range 1 + reads {
			_, err := greedy.TryRecv()
			if errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatal("the server neither answers nor closes the connection")
			} else if err != nil {
				other.Must(wire.OpGetChildren, wiretest.Read("/long"))
				return
			}
		}
	}
	t.Errorf("the server buffered %d replies of 1 MB, want it to close the connection", reads)
}

func TestContainerCleanupDeletesThousandsOfEmptyContainersInOneRun(t *testing.T) {
	t.Parallel()

	const containers = 2500
	e := startWith(t, 1, 0, func(_ int, cfg *server.Config) { cfg.ContainerInterval, cfg.NoSync = time.Hour, true })
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/locks", "", 0))

	for i := range containers {
		path := fmt.Sprint("/locks/", i)
		c.Send(wire.OpCreateContainer, wiretest.Create(path, "", wire.FlagContainer))
		c.Send(wire.OpCreate, wiretest.Create(path+"/a", "", 0))
		c.Send(wire.OpDelete, &wire.DeleteRequest{Path: path + "/a", Version: -1})
	}
	for range 3 * containers {
		require.Equal(t, wire.CodeOK, c.Recv().Err, "reply while creating the containers")
	}

	e.servers[0].CollectRound(t.Context())

	c.Must(wire.OpSync, &wire.PathRequest{Path: "/"})
	_, stat := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/locks")))
	assert.Zero(t, stat.NumChildren, "containers left after garbage collection")
}
