package pool

import (
	"fmt"
	"slices"
)

// The sizes above which a pool slows the servers down: they keep everything in memory, and send a znode or a list
// of children in one reply. A queue has the same limits.
const (
	manyTasks    = 10_000
	largePayload = 256 << 10
)

// Submitter submits tasks, and warns if the pool gets more than 10,000 unfinished ones, or a payload of more than
// 256 kB. One goroutine may use it at a time.
type Submitter struct {
	// OnMessage, if set, gets each of the two warnings once.
	OnMessage func(line string)

	warnedOfCount, warnedOfSize bool
}

func (s *Submitter) warnOfLimits(path string, unfinished int, more []Task) {
	if s.OnMessage == nil {
		return
	}
	if unfinished+len(more) > manyTasks && !s.warnedOfCount {
		s.warnedOfCount = true
		s.OnMessage(fmt.Sprintf("%s gets more than %d unfinished tasks, which makes ZooKeeper slow for all clients; "+
			"submit them in parts, or put more work into each task", path, manyTasks))
	}
	if !s.warnedOfSize && slices.ContainsFunc(more, func(t Task) bool { return len(t.Payload) > largePayload }) {
		s.warnedOfSize = true
		s.OnMessage(fmt.Sprintf("%s gets a payload of more than %d kB, which makes ZooKeeper slow for all clients; "+
			"put it where the workers can read it, and submit the name", path, largePayload>>10))
	}
}
