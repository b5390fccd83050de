package react

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops/watch"
)

// When a whole tree is mirrored to disk, the initial batch of watch events holds one 272-byte event per znode.
// Copying that batch unnecessarily would waste a lot of memory.
func TestTrackingUnhandledWatchEventsAllocatesLittleMemory(t *testing.T) {
	first := make([]watch.Event, 10_000)
	for i := range first {
		first[i] = watch.Event{Kind: watch.Created, Path: fmt.Sprint("/", i)}
	}

	var unfinished, merged []watch.Event
	r := &runState{Carry: true, OnUnfinished: func(events []watch.Event) { unfinished = events }}
	for _, step := range []struct {
		name       string
		do         func()
		maxBytes   uint64 // allocation limit per znode
		unfinished int
	}{
		{"the first run", func() { r.interruptedEvents = r.beginRun(first) }, 10, len(first)},
		{"a restart", func() { merged = r.beginRun([]watch.Event{{Kind: watch.Changed, Path: "/1"}}) }, 400, len(first) + 1},
		{"a successful run", func() { r.markHandled(merged) }, 10, 0},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		step.do()
		runtime.ReadMemStats(&after)

		assert.LessOrEqual(t, (after.TotalAlloc-before.TotalAlloc)/uint64(len(first)), step.maxBytes, "%v: bytes allocated per znode", step.name)
		assert.Len(t, unfinished, step.unfinished, "%v: unfinished changes", step.name)
	}
}
