package server_test

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

const tick = 100 * time.Millisecond

// TestReadYourWrites sends a write and reads behind it without waiting.
func TestReadYourWrites(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	for i, addr := range e.clients {
		c := wiretest.Connect(t, addr, lives)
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
			if r.Xid != want.xid || r.Err != wire.CodeOK {
				t.Fatalf("reply %d %v, want %d", r.Xid, r.Err, want.xid)
			}
			if want.data != "" {
				if got, _ := wiretest.Data(t, r); got != want.data {
					t.Errorf("read %q behind a write of %q", got, want.data)
				}
			}
		}
	}
}

// TestNewConnectionSeesOlderWrites: what was acknowledged on one server is
// there for a client that connects to another server afterwards.
func TestNewConnectionSeesOlderWrites(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	c := wiretest.Connect(t, e.clients[0], lives)
	for i := range 30 {
		path := fmt.Sprintf("/w%d", i)
		c.Must(wire.OpCreate, wiretest.Create(path, "", 0))
		wiretest.Connect(t, e.clients[1+i%2], lives).Must(wire.OpExists, wiretest.Read(path))
	}
}

// TestReadAsWriteEnds: a read that arrives at the moment when the write before it is answered gets its own reply.
func TestReadAsWriteEnds(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	var wg sync.WaitGroup
	for k := range 8 {
		c := wiretest.Connect(t, e.clients[0], lives)
		path := fmt.Sprint("/r", k)
		c.Must(wire.OpCreate, wiretest.Create(path, "", 0))
		wg.Go(func() {
			// The rounds must fit into the life of a client, also under the race detector on a busy machine.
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

// TestEventZxid: the header of an event has the zxid of the write behind it, on every
// server, and -1 when setWatches finds out what was missed.
func TestEventZxid(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	w, c := wiretest.Connect(t, e.clients[0], lives), wiretest.Connect(t, e.clients[1], lives)
	w.Call(wire.OpExists, wiretest.ReadWatch("/a"))
	made := c.Must(wire.OpCreate, wiretest.Create("/a", "", 0))
	if r := w.Recv(); r.Xid != wire.XidNotification || r.Zxid != made.Zxid {
		t.Errorf("event with zxid %d, want %d", r.Zxid, made.Zxid)
	}
	w.Send(wire.OpSetWatches, &wire.SetWatches{RelativeZxid: 0, Data: []string{"/a"}})
	for range 2 { // the event comes first
		if r := w.Recv(); r.Xid == wire.XidNotification && r.Zxid != -1 {
			t.Errorf("a missed event with zxid %d", r.Zxid)
		}
	}
}

func TestWatches(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	w, c := wiretest.Connect(t, e.clients[0], lives), wiretest.Connect(t, e.clients[0], lives)
	if r := w.Call(wire.OpExists, wiretest.ReadWatch("/a")); r.Err != wire.CodeNoNode {
		t.Fatalf("exists: %v", r.Err)
	}
	if r := w.Call(wire.OpGetData, wiretest.ReadWatch("/b")); r.Err != wire.CodeNoNode {
		t.Fatalf("getData: %v", r.Err)
	}
	w.Must(wire.OpGetChildren2, wiretest.ReadWatch("/"))
	c.Must(wire.OpCreate, wiretest.Create("/b", "", 0)) // getData armed nothing there
	if got := w.Event(); got != (wire.WatcherEvent{Type: wire.EventNodeChildrenChanged, State: 3, Path: "/"}) {
		t.Errorf("event %+v", got)
	}
	c.Must(wire.OpCreate, wiretest.Create("/a", "", 0))
	if got := w.Event(); got != (wire.WatcherEvent{Type: wire.EventNodeCreated, State: 3, Path: "/a"}) {
		t.Errorf("event %+v", got)
	}
	w.Must(wire.OpGetData, wiretest.ReadWatch("/a"))
	w.Must(wire.OpGetChildren, wiretest.ReadWatch("/a"))
	c.Must(wire.OpDelete, &wire.DeleteRequest{Path: "/a", Version: -1})
	if got := w.Event(); got != (wire.WatcherEvent{Type: wire.EventNodeDeleted, State: 3, Path: "/a"}) {
		t.Errorf("event %+v", got)
	}
	w.Must(wire.OpPing, nil) // and no second event for the other watch
}

// TestSetWatches re-arms watches on another server; what was missed comes as
// events before the reply.
func TestSetWatches(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	c := wiretest.Connect(t, e.clients[0], lives)
	zxid := c.Must(wire.OpCreate, wiretest.Create("/same", "", 0)).Zxid
	zxid = max(zxid, c.Must(wire.OpCreate, wiretest.Create("/set", "", 0)).Zxid)
	zxid = max(zxid, c.Must(wire.OpCreate, wiretest.Create("/gone", "", 0)).Zxid)
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/set", Version: -1})
	c.Must(wire.OpDelete, &wire.DeleteRequest{Path: "/gone", Version: -1})
	c.Must(wire.OpCreate, wiretest.Create("/new", "", 0))

	w := wiretest.Connect(t, e.clients[2], lives)
	xid := w.Send(wire.OpSetWatches, &wire.SetWatches{RelativeZxid: zxid, Data: []string{"/same", "/set", "/gone"}, Exist: []string{"/new", "/never"}, Child: []string{"/same"}})
	want := []wire.WatcherEvent{{Type: wire.EventNodeDataChanged, State: 3, Path: "/set"}, {Type: wire.EventNodeDeleted, State: 3, Path: "/gone"}, {Type: wire.EventNodeCreated, State: 3, Path: "/new"}}
	for _, want := range want {
		if got := w.Event(); got != want {
			t.Errorf("event %+v, want %+v", got, want)
		}
	}
	if r := w.Recv(); r.Xid != xid || r.Err != wire.CodeOK {
		t.Errorf("reply %+v", r)
	}
	c.Must(wire.OpCreate, wiretest.Create("/same/child", "", 0))
	if got := w.Event(); got.Type != wire.EventNodeChildrenChanged || got.Path != "/same" {
		t.Errorf("event %+v", got)
	}
	c.Must(wire.OpCreate, wiretest.Create("/never", "", 0))
	if got := w.Event(); got.Type != wire.EventNodeCreated || got.Path != "/never" {
		t.Errorf("event %+v", got)
	}
}

// TestWithoutQuorum: a server without a quorum disconnects its clients and answers words accordingly.
func TestWithoutQuorum(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	c := wiretest.Connect(t, e.clients[0], lives)
	c.Must(wire.OpCreate, wiretest.Create("/kept", "x", 0))
	e.stop(1)
	e.stop(2)
	c.Closed()
	if got, err := wiretest.Word(e.clients[0], "srvr"); err != nil || got != "This ZooKeeper instance is not currently serving requests\n" {
		t.Errorf("srvr: %q, %v", got, err)
	}
	if got, _ := wiretest.Word(e.clients[0], "ruok"); got != "imok" {
		t.Errorf("ruok: %q", got)
	}
	e.restart(1)
	if got, _ := wiretest.Data(t, wiretest.Connect(t, e.clients[0], lives).Must(wire.OpGetData, wiretest.Read("/kept"))); got != "x" {
		t.Errorf("read %q", got)
	}
}
