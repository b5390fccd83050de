package localcluster_test

import (
	"encoding/hex"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// conformWatches checks which changes trigger each kind of watch. On a missing znode, an "exists" request sets a watch,
// but "getData" and "getChildren" requests do not.
func conformWatches(t *testing.T, s *conformanceCluster) {
	w, c := s.connect(t, 1), s.connect(t, 0)
	root := s.createRoot(t, c)
	w.Must(wire.OpSync, &wire.PathRequest{Path: root})

	expectEvent := func(typ wire.EventType, path string) {
		t.Helper()
		if e := w.Event(); e != (wire.WatcherEvent{Type: typ, State: wire.StateSyncConnected, Path: path}) {
			t.Errorf("event %+v, want %d %s", e, typ, path)
		}
	}
	expectNoEvent := func() { // a pending event would arrive before the reply to sync and fail the call
		t.Helper()
		w.Must(wire.OpSync, &wire.PathRequest{Path: root})
	}

	assert.Equal(t, wire.CodeNoNode, w.Call(wire.OpExists, wiretest.ReadWatch(root+"/a")).Err, "exists")
	assert.Equal(t, wire.CodeNoNode, w.Call(wire.OpGetData, wiretest.ReadWatch(root+"/b")).Err, "getData")
	assert.Equal(t, wire.CodeNoNode, w.Call(wire.OpGetChildren, wiretest.ReadWatch(root+"/b")).Err, "getChildren")
	c.Must(wire.OpCreate, wiretest.Create(root+"/b", "", 0))
	expectNoEvent()

	c.Must(wire.OpCreate, wiretest.Create(root+"/a", "", 0))
	r := w.Recv()
	assert.Equal(t, wire.XidNotification, r.Xid, "header of an event")
	assert.Equal(t, "00000001"+"00000003"+hex.EncodeToString(wire.AppendString(nil, root+"/a")), hex.EncodeToString(r.Body), "body of an event")

	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: root + "/a", Version: -1})
	expectNoEvent() // a watch fires only once

	w.Must(wire.OpGetData, wiretest.ReadWatch(root+"/a"))
	w.Must(wire.OpGetChildren2, wiretest.ReadWatch(root))
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: root + "/a", Version: -1})
	expectEvent(wire.EventNodeDataChanged, root+"/a")
	c.Must(wire.OpCreate, wiretest.Create(root+"/a/x", "", 0))
	expectNoEvent() // a child watch ignores grandchildren and data changes
	c.Must(wire.OpCreate, wiretest.Create(root+"/c", "", 0))
	expectEvent(wire.EventNodeChildrenChanged, root)

	w.Must(wire.OpGetData, wiretest.ReadWatch(root+"/c"))
	w.Must(wire.OpGetChildren, wiretest.ReadWatch(root+"/c"))
	w.Must(wire.OpGetChildren, wiretest.ReadWatch(root))
	c.Must(wire.OpDelete, &wire.DeleteRequest{Path: root + "/c", Version: -1})
	expectEvent(wire.EventNodeDeleted, root+"/c") // the data watch and the child watch produce a single event
	expectEvent(wire.EventNodeChildrenChanged, root)

	w.Must(wire.OpExists, wiretest.ReadWatch(root+"/b"))
	w.Must(wire.OpExists, wiretest.ReadWatch(root+"/b")) // setting a watch twice has no effect
	c.Must(wire.OpMulti, &wire.MultiRequest{Ops: []wire.MultiOp{
		{Op: wire.OpSetData, Path: root + "/b", Version: -1}, {Op: wire.OpDelete, Path: root + "/b", Version: -1}}})
	expectEvent(wire.EventNodeDataChanged, root+"/b")
	expectNoEvent()
}

// conformEventFirst checks that a watch event arrives before any reply that reflects the change.
func conformEventFirst(t *testing.T, s *conformanceCluster) {
	for i := range s.servers {
		c := s.connect(t, i)
		root := s.createRoot(t, c)
		for range 20 {
			c.Must(wire.OpGetData, wiretest.ReadWatch(root))
			xid := c.Send(wire.OpSetData, &wire.SetDataRequest{Path: root, Version: -1})
			c.Send(wire.OpGetData, wiretest.Read(root))
			require.Equal(t, wire.EventNodeDataChanged, c.Event().Type, "type of the watch event")
			assert.Equal(t, xid, c.Recv().Xid, "xid of the first reply after the event")
			assert.Equal(t, xid+1, c.Recv().Xid, "xid of the second reply after the event")
		}
	}
}

// conformSetWatches checks how a reconnecting client restores its watches. Events for missed changes arrive before the
// reply, and the other watches remain set.
func conformSetWatches(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 0)
	root := s.createRoot(t, c)
	for _, p := range []string{"/changed", "/deleted", "/same", "/parent", "/gone"} {
		c.Must(wire.OpCreate, wiretest.Create(root+p, "", 0))
	}

	seen := c.Must(wire.OpGetData, wiretest.Read(root)).Zxid
	c.Must(wire.OpSetData, &wire.SetDataRequest{Path: root + "/changed", Version: -1})
	c.Must(wire.OpDelete, &wire.DeleteRequest{Path: root + "/deleted", Version: -1})
	c.Must(wire.OpDelete, &wire.DeleteRequest{Path: root + "/gone", Version: -1})
	c.Must(wire.OpCreate, wiretest.Create(root+"/parent/x", "", 0))
	c.Must(wire.OpCreate, wiretest.Create(root+"/made", "", 0))

	w := s.connect(t, 1)
	w.Must(wire.OpSync, &wire.PathRequest{Path: root})
	w.Send(wire.OpSetWatches, &wire.SetWatches{
		RelativeZxid: seen,
		Data:         []string{root + "/changed", root + "/deleted", root + "/same"},
		Exist:        []string{root + "/made", root + "/still"},
		Child:        []string{root + "/parent", root + "/gone", root + "/same"},
	})

	want := map[wire.WatcherEvent]bool{
		{Type: wire.EventNodeDataChanged, State: 3, Path: root + "/changed"}:    true,
		{Type: wire.EventNodeDeleted, State: 3, Path: root + "/deleted"}:        true,
		{Type: wire.EventNodeCreated, State: 3, Path: root + "/made"}:           true,
		{Type: wire.EventNodeChildrenChanged, State: 3, Path: root + "/parent"}: true,
		{Type: wire.EventNodeDeleted, State: 3, Path: root + "/gone"}:           true,
	}
	for n := len(want); n > 0; n-- {
		if e := w.Event(); !want[e] {
			t.Errorf("setWatches: got the event %+v, want one of %+v", e, slices.Collect(maps.Keys(want)))
		} else {
			delete(want, e)
		}
	}

	r := w.Recv()
	assert.Equal(t, wire.XidSetWatches, r.Xid, "reply to setWatches: Xid")
	assert.Equal(t, wire.CodeOK, r.Err, "reply to setWatches: Err")
	assert.Empty(t, r.Body, "reply to setWatches: Body")

	c.Must(wire.OpCreate, wiretest.Create(root+"/still", "", 0))
	e := w.Event()
	assert.Equal(t, wire.EventNodeCreated, e.Type, "event of the restored exists watch: Type")
	assert.Equal(t, root+"/still", e.Path, "event of the restored exists watch: Path")

	c.Must(wire.OpCreate, wiretest.Create(root+"/same/x", "", 0))
	e = w.Event()
	assert.Equal(t, wire.EventNodeChildrenChanged, e.Type, "event of the restored child watch: Type")
	assert.Equal(t, root+"/same", e.Path, "event of the restored child watch: Path")
}
