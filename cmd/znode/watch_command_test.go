package znode

import (
	"bytes"
	"fmt"
	"io"
	"runtime"
	"testing"

	"github.com/zooctl/zooctl/ops/watch"
)

func TestInputOfACommandIsEncodedAsItIsRead(t *testing.T) {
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
	if each := (after.TotalAlloc - before.TotalAlloc) / uint64(len(events)); each > 50 || err != nil || paths != "" {
		t.Errorf("%d bytes are allocated for each event, and %d bytes of paths are passed: %v", each, len(paths), err)
	}
	rest, err := io.ReadAll(lines)
	if n := bytes.Count(append(start, rest...), []byte("}\n")); n != len(events) || err != nil {
		t.Errorf("%d lines: %v", n, err)
	}
}
