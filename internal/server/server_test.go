package server_test

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

const tick = 100 * time.Millisecond

func TestPipelinedReadSeesPrecedingWrite(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)

	for i, addr := range e.clients {
		c := wiretest.Connect(t, addr, sessionMillis)
		path := fmt.Sprintf("/n%d", i)
		a := c.Send(wire.OpCreate, wiretest.Create(path, "one", 0))
		b := c.Send(wire.OpGetData, wiretest.Read(path))
		s := c.Send(wire.OpSetData, &wire.SetDataRequest{Path: path, Data: []byte("two"), Version: -1})
		d := c.Send(wire.OpGetData, wiretest.Read(path))

		for _, want := range []struct {
			xid  int32
			data string
		}{{a, ""}, {b, "one"}, {s, ""}, {d, "two"}} {
			r := c.Recv()
			require.Equal(t, want.xid, r.Xid, "reply to a pipelined request: Xid")
			require.Equal(t, wire.CodeOK, r.Err, "reply to a pipelined request: Err")
			if want.data != "" {
				got, _ := wiretest.Data(t, r)
				assert.Equal(t, want.data, got, "data read after a pipelined write")
			}
		}
	}
}

func TestNewConnectionSeesWritesAlreadyAcknowledgedByAnotherServer(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	for i := range 30 {
		path := fmt.Sprintf("/w%d", i)
		c.Must(wire.OpCreate, wiretest.Create(path, "", 0))
		wiretest.Connect(t, e.clients[1+i%2], sessionMillis).Must(wire.OpExists, wiretest.Read(path))
	}
}

// The test varies the delay between a write and a read, so that some reads arrive just as the server replies to the
// write.
func TestServerAnswersReadThatArrivesWhileItRepliesToAWrite(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startEnsemble(t, 1, tick)

	var wg sync.WaitGroup
	for k := range 8 {
		c := wiretest.Connect(t, e.clients[0], sessionMillis)
		path := fmt.Sprint("/r", k)
		c.Must(wire.OpCreate, wiretest.Create(path, "", 0))
		wg.Go(func() {
			// Limit the loop's total time, because 1500 iterations can take too long under the race detector.
			for i, began := 0, time.Now(); i < 1500 && time.Since(began) < wiretest.Patience/4; i++ {
				write := c.Send(wire.OpSetData, &wire.SetDataRequest{Path: path, Version: -1})
				for end := time.Now().Add(time.Duration(i%150) * 2 * time.Microsecond); time.Now().Before(end); {
					runtime.Gosched()
				}
				c.Send(wire.OpGetData, wiretest.Read(path))
				for _, xid := range []int32{write, write + 1} {
					if r, err := c.TryRecv(); err != nil || r.Xid != xid {
						t.Errorf("round %d: a frame with xid %d, want %d: %v", i, r.Xid, xid, err)
						return
					}
				}
			}
		})
	}
	wg.Wait()
}

// A watch event must carry the zxid of the write that caused it. The exception is an event that the server sends in
// response to a setWatches request, whose zxid must be -1.
func TestWatchEventCarriesZxidOfTriggeringWrite(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	w, c := wiretest.Connect(t, e.clients[0], sessionMillis), wiretest.Connect(t, e.clients[1], sessionMillis)

	w.Call(wire.OpExists, wiretest.ReadWatch("/a"))
	made := c.Must(wire.OpCreate, wiretest.Create("/a", "", 0))
	r := w.Recv()
	assert.Equal(t, wire.XidNotification, r.Xid, "header of the watch event: Xid")
	assert.Equal(t, made.Zxid, r.Zxid, "header of the watch event: Zxid")

	w.Send(wire.OpSetWatches, &wire.SetWatches{RelativeZxid: 0, Data: []string{"/a"}})
	for range 2 { // read the watch event and the reply to setWatches
		r := w.Recv()
		if r.Xid == wire.XidNotification {
			assert.Equal(t, int64(-1), r.Zxid, "zxid of a missed event")
		}
	}
}

func TestWatchesFireOnceWhenZnodeIsCreatedOrDeleted(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	w, c := wiretest.Connect(t, e.clients[0], sessionMillis), wiretest.Connect(t, e.clients[0], sessionMillis)

	require.Equal(t, wire.CodeNoNode, w.Call(wire.OpExists, wiretest.ReadWatch("/a")).Err, "exists on a missing znode")
	require.Equal(t, wire.CodeNoNode, w.Call(wire.OpGetData, wiretest.ReadWatch("/b")).Err, "getData on a missing znode")
	w.Must(wire.OpGetChildren2, wiretest.ReadWatch("/"))

	c.Must(wire.OpCreate, wiretest.Create("/b", "", 0)) // the failed getData set no watch
	assert.Equal(t, wire.WatcherEvent{Type: wire.EventNodeChildrenChanged, State: 3, Path: "/"}, w.Event(),
		"event after creating /b")
	c.Must(wire.OpCreate, wiretest.Create("/a", "", 0))
	assert.Equal(t, wire.WatcherEvent{Type: wire.EventNodeCreated, State: 3, Path: "/a"}, w.Event(), "event after creating /a")

	w.Must(wire.OpGetData, wiretest.ReadWatch("/a"))
	w.Must(wire.OpGetChildren, wiretest.ReadWatch("/a"))
	c.Must(wire.OpDelete, &wire.DeleteRequest{Path: "/a", Version: -1})
	assert.Equal(t, wire.WatcherEvent{Type: wire.EventNodeDeleted, State: 3, Path: "/a"}, w.Event(), "event after deleting /a")
	w.Must(wire.OpPing, nil) // the ping fails if the deletion produced a second watch event
}

func TestWatchEventsRequireReadPermission(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	watcher, writer := e.connect(0), e.connect(0)

	watcher.Call(wire.OpExists, wiretest.ReadWatch("/private"))
	watcher.Call(wire.OpExists, wiretest.ReadWatch("/public"))

	writer.Must(wire.OpCreate, &wire.CreateRequest{Path: "/private", ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "digest", ID: "ann:hash"}}})
	writer.Must(wire.OpCreate, wiretest.Create("/public", "", 0))
	assert.Equal(t, "/public", watcher.Event().Path, "path of the first event that an anonymous client receives")
}

// The server must send events for missed changes before it replies to a setWatches request. Watches on unchanged znodes
// must fire when those znodes later change.
func TestSetWatchesRequestReportsMissedChanges(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	zxid := c.Must(wire.OpCreate, wiretest.Create("/same", "", 0)).Zxid
	zxid = max(zxid, c.Must(wire.OpCreate, wiretest.Create("/set", "", 0)).Zxid)
	zxid = max(zxid, c.Must(wire.OpCreate, wiretest.Create("/gone", "", 0)).Zxid)
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/set", Version: -1})
	c.Must(wire.OpDelete, &wire.DeleteRequest{Path: "/gone", Version: -1})
	c.Must(wire.OpCreate, wiretest.Create("/new", "", 0))

	w := wiretest.Connect(t, e.clients[2], sessionMillis)

	xid := w.Send(wire.OpSetWatches, &wire.SetWatches{RelativeZxid: zxid, Data: []string{"/same", "/set", "/gone"}, Exist: []string{"/new", "/never"}, Child: []string{"/same"}})
	want := []wire.WatcherEvent{{Type: wire.EventNodeDataChanged, State: 3, Path: "/set"}, {Type: wire.EventNodeDeleted, State: 3, Path: "/gone"}, {Type: wire.EventNodeCreated, State: 3, Path: "/new"}}
	for _, want := range want {
		if got := w.Event(); got != want {
			t.Errorf("event %+v, want %+v", got, want)
		}
	}
	r := w.Recv()
	assert.Equal(t, xid, r.Xid, "reply to setWatches: Xid")
	assert.Equal(t, wire.CodeOK, r.Err, "reply to setWatches: Err")

	c.Must(wire.OpCreate, wiretest.Create("/same/child", "", 0))
	got := w.Event()
	assert.Equal(t, wire.EventNodeChildrenChanged, got.Type, "event of the restored child watch: Type")
	assert.Equal(t, "/same", got.Path, "event of the restored child watch: Path")

	c.Must(wire.OpCreate, wiretest.Create("/never", "", 0))
	got = w.Event()
	assert.Equal(t, wire.EventNodeCreated, got.Type, "event of the restored exists watch: Type")
	assert.Equal(t, "/never", got.Path, "event of the restored exists watch: Path")
}

// TestServerDisconnectsClientsWhenQuorumIsLost checks that a server without a quorum disconnects its clients and
// reports that it is not serving.
func TestServerDisconnectsClientsWhenQuorumIsLost(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/kept", "x", 0))

	e.stop(1)
	e.stop(2)
	c.Closed()
	got, err := wiretest.Word(e.clients[0], "srvr")
	require.NoError(t, err, "srvr response without a quorum")
	assert.Equal(t, "This ZooKeeper instance is not currently serving requests\n", got, "srvr response without a quorum")
	got, _ = wiretest.Word(e.clients[0], "ruok")
	assert.Equal(t, "imok", got, "ruok response without a quorum")

	e.restart(1)
	got, _ = wiretest.Data(t, wiretest.Connect(t, e.clients[0], sessionMillis).Must(wire.OpGetData, wiretest.Read("/kept")))
	assert.Equal(t, "x", got, "data after the quorum returned")
}
