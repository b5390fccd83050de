package ops

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
)

// Retrying a read that sets a watch registers the same watch twice in the client. The watch must get only one event,
// because sending a second would block the goroutine that reads from the connection.
func TestWatchFiresOnlyOnceWhenTheReadThatSetItIsRetried(t *testing.T) {
	t.Parallel()
	var table watchTable
	w := &watcher{ctx: t.Context(), path: "/a", fullPath: "/a", events: make(chan Event, 2)}
	for range 2 {
		table.add(w, wire.OpGetData, wire.CodeOK, 1)
		table.fire(wire.WatcherEvent{Type: wire.EventNodeDataChanged, Path: "/a"})
	}
	assert.Len(t, w.events, 1, "events delivered to the watcher")
}
