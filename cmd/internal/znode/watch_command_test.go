package znode

import (
	"bytes"
	"fmt"
	"io"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops/watch"
)

func TestEncodingWatchEventsAsJSONAllocatesLittleMemory(t *testing.T) {
	events := make([]watch.Event, 20_000)
	for i := range events {
		events[i] = watch.Event{Kind: watch.Created, Path: fmt.Sprintf("/%0100d", i), Data: []byte("value")}
	}

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	lines, start := &eventJSONReader{events: events}, make([]byte, 4096)
	_, err := io.ReadFull(lines, start)
	paths := pathLines(events)
	runtime.ReadMemStats(&after)
	require.NoError(t, err)

	assert.LessOrEqual(t, (after.TotalAlloc-before.TotalAlloc)/uint64(len(events)), uint64(50), "bytes allocated per event")
	assert.Zero(t, len(paths), "length of pathLines for an oversized batch")

	rest, err := io.ReadAll(lines)
	require.NoError(t, err)
	assert.Equal(t, len(events), bytes.Count(append(start, rest...), []byte("}\n")), "number of JSON lines")
}
