package ops

import (
	"testing"

	"github.com/zooctl/zooctl/ops/wire"
)

// The read behind a transaction is repeated with it. A second event would block the reader of the connection.
func TestWatcherOfARepeatedReadGetsOneEvent(t *testing.T) {
	t.Parallel()
	var table watchTable
	w := &watcher{ctx: t.Context(), path: "/a", fullPath: "/a", events: make(chan Event, 2)}
	for range 2 {
		table.add(w, wire.OpGetData, wire.CodeOK, 1)
		table.fire(wire.WatcherEvent{Type: wire.EventNodeDataChanged, Path: "/a"})
	}
	if len(w.events) != 1 {
		t.Errorf("%d events", len(w.events))
	}
}
