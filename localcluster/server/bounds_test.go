package server_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

func TestDataSurvivesInFoldersThatLookLikePatterns(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, name := range []string{"zk [test]", "a*b?", "open[", `back\slash`} {
		if runtime.GOOS == "windows" && strings.Contains(name, "*") { // no folder can have that name
			continue
		}
		dir := filepath.Join(t.TempDir(), name)
		e := startWith(t, 1, 0, func(_ int, cfg *server.Config) { cfg.DataDir, cfg.SnapCount = dir, 5 })
		c := wiretest.Connect(t, e.clients[0], lives)
		for i := range 20 {
			c.Must(wire.OpCreate, wiretest.Create(fmt.Sprint("/n", i), name, 0))
		}
		e.stop(0)
		e.restart(0)
		c = wiretest.Connect(t, e.clients[0], lives)
		if data, _ := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/n19"))); data != name {
			t.Errorf("in %q, the znode has %q after a restart", name, data)
		}
		e.stop(0)
	}
}

// The replies add up to more than a connection may hold, so the server has to make the client wait. Each read
// still sees the write before it, and not the one after it.
func TestLargeReadsBetweenWritesAreAllAnsweredInOrder(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const rounds, reads = 2, 80
	e := startEnsemble(t, 1, 0)
	c := wiretest.Connect(t, e.clients[0], lives)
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
			if _, stat := wiretest.Data(t, c.Recv()); stat.Aversion != round+1 {
				t.Fatalf("a read after write %d sees write %d", round+1, stat.Aversion)
			}
		}
	}
}

func TestConnectionWithTooManyUnreadRepliesIsClosed(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const reads, rounds = 100, 5
	e := startEnsemble(t, 1, 0)
	other := wiretest.Connect(t, e.clients[0], lives)
	other.Must(wire.OpCreate, wiretest.Create("/long", "", 0))
	for i := range 10 { // the server expects short names, so it lets all the reads wait
		other.Must(wire.OpCreate, wiretest.Create(fmt.Sprint("/long/", i, strings.Repeat("x", 100_000)), "", 0))
	}
	burst := wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpSetData}, &wire.SetDataRequest{Path: "/long", Version: -1})
	for i := range int32(reads) {
		burst = append(burst, wire.Frame(&wire.RequestHeader{Xid: 2 + i, Op: wire.OpGetChildren}, wiretest.Read("/long"))...)
	}
	greedy := wiretest.Connect(t, e.clients[0], lives)
	for range rounds { // the write may be done before the server has seen the reads, which are then paced
		if _, err := greedy.Conn.Write(burst); err != nil {
			t.Fatal(err)
		}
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
	t.Errorf("the server has buffered %d replies of 1 MB for one connection", reads)
}

func TestOneRoundCollectsAllContainers(t *testing.T) {
	t.Parallel()
	const containers = 2500
	e := startWith(t, 1, 0, func(_ int, cfg *server.Config) { cfg.ContainerInterval, cfg.NoSync = time.Hour, true })
	c := wiretest.Connect(t, e.clients[0], lives)
	c.Must(wire.OpCreate, wiretest.Create("/locks", "", 0))
	for i := range containers {
		path := fmt.Sprint("/locks/", i)
		c.Send(wire.OpCreateContainer, wiretest.Create(path, "", wire.FlagContainer))
		c.Send(wire.OpCreate, wiretest.Create(path+"/a", "", 0))
		c.Send(wire.OpDelete, &wire.DeleteRequest{Path: path + "/a", Version: -1})
	}
	for range 3 * containers {
		if r := c.Recv(); r.Err != wire.CodeOK {
			t.Fatal(r.Err)
		}
	}
	e.servers[0].CollectRound(t.Context())
	c.Must(wire.OpSync, &wire.PathRequest{Path: "/"})
	if _, stat := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/locks"))); stat.NumChildren != 0 {
		t.Errorf("%d of %d empty containers are left", stat.NumChildren, containers)
	}
}

func TestDeprecatedLogfGetsTheLog(t *testing.T) {
	t.Parallel()
	var lines atomic.Int32
	e := startWith(t, 1, 0, func(_ int, cfg *server.Config) {
		cfg.OnMessage, cfg.Logf = nil, func(string, ...any) { lines.Add(1) }
	})
	wiretest.Connect(t, e.clients[0], lives)
	if e.stop(0); lines.Load() == 0 {
		t.Error("Logf got no line")
	}
}
