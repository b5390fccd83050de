package react

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/zooctl/zooctl/ops/watch"
)

// The first run of a mirror has an event of 272 bytes for each znode.
func TestLargeBatchIsCopiedOnlyToJoinItWithAnother(t *testing.T) {
	first := make([]watch.Event, 10_000)
	for i := range first {
		first[i] = watch.Event{Kind: watch.Created, Path: fmt.Sprint("/", i)}
	}
	var unfinished, joint []watch.Event
	r := &runState{Options: Options{Carry: true, OnUnfinished: func(events []watch.Event) { unfinished = events }}}
	for _, step := range []struct {
		name       string
		do         func()
		most       uint64 // bytes for each znode
		unfinished int
	}{
		{"the first run", func() { r.interruptedEvents = r.beginRun(first) }, 10, len(first)},
		{"a restart", func() { joint = r.beginRun([]watch.Event{{Kind: watch.Changed, Path: "/1"}}) }, 400, len(first) + 1},
		{"its success", func() { r.markHandled(joint) }, 10, 0},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		step.do()
		runtime.ReadMemStats(&after)
		if each := (after.TotalAlloc - before.TotalAlloc) / uint64(len(first)); each > step.most || len(unfinished) != step.unfinished {
			t.Errorf("%s allocates %d bytes for each znode and leaves %d changes, want at most %d and %d", step.name, each, len(unfinished), step.most, step.unfinished)
		}
	}
}
