package pool

import (
	"fmt"
	"slices"
)

// Thresholds above which a Submitter warns. A large pool slows ZooKeeper down, because the servers keep all
// data in memory and send a znode's value or child list in a single reply. Package queue uses the same
// numbers as limits.
const (
	taskCountThreshold   = 10_000
	payloadSizeThreshold = 256 << 10
)

// Submitter submits tasks, and warns if the pool would have more than 10,000 unfinished tasks or a payload
// exceeds 256 kB. It is not safe for concurrent use.
type Submitter struct {
	// OnMessage, if set, receives the warnings. Each kind of warning is sent at most once.
	OnMessage func(line string)

	warnedOfCount, warnedOfSize bool
}

func (s *Submitter) warnOfLimits(path string, unfinished int, extra []Task) {
	if s.OnMessage == nil {
		return
	}

	if unfinished+len(extra) > taskCountThreshold && !s.warnedOfCount {
		s.warnedOfCount = true
		s.OnMessage(fmt.Sprintf("%s will have more than %d unfinished tasks, which makes ZooKeeper slow for all clients; "+
			"submit them in parts, or put more work into each task", path, taskCountThreshold))
	}

	if !s.warnedOfSize && slices.ContainsFunc(extra, func(t Task) bool { return len(t.Payload) > payloadSizeThreshold }) {
		s.warnedOfSize = true
		s.OnMessage(fmt.Sprintf("%s will contain a payload of more than %d kB, which makes ZooKeeper slow for all clients; "+
			"store the data where the workers can read it, and submit its location", path, payloadSizeThreshold>>10))
	}
}
