package ops

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops/internal/catchup"
)

func TestCatchUpFailsOnlyOnceEventsAreDropped(t *testing.T) {
	t.Parallel()
	tail := &Tail{paths: []string{"/app"}, recursive: true, index: make(map[string]int)}
	events := catchUpTail{tail: tail}

	for i := range maxNotices {
		tail.addEvent(wire.EventNodeCreated, "/app/"+strconv.Itoa(i), 0)
	}
	tail.addEvent(wire.EventNodeDeleted, "/app/0", 0)
	require.NoError(t, events.Err(), "Err with a full buffer")

	tail.addEvent(wire.EventNodeCreated, "/app/last", 0)
	assert.ErrorIs(t, events.Err(), catchup.ErrOverflow, "Err after an event for one more znode")
}
