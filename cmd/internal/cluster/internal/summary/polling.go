package summary

import (
	"hash/maphash"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
)

// MinRepeats is the number of times that a session must read an unchanged result before it counts as polling.
const MinRepeats = 10

// pollDetector finds clients that poll instead of setting a watch. It is a fixed-size hash table of the last
// result for each session, operation and path. Colliding entries evict each other, which bounds memory and
// can cause false negatives but no false positives.
type pollDetector [1 << 16]struct {
	key, digest uint64
	last        time.Duration // relative to the start of the summary
	repeats     int64
	held        pollStats // unchanged reads that are reported only once repeats reaches MinRepeats
}

// pollStats counts reads that returned the same result as the previous read.
type pollStats struct {
	count         int64
	totalInterval time.Duration // sum of the intervals before these reads
}

func (p *pollStats) merge(from pollStats) {
	p.count += from.count
	p.totalInterval += from.totalInterval
}

var hashSeed = maphash.MakeSeed()

// add records a read that completed at the given time since the start of the summary. It returns the reads
// that newly count as polling: none until the session has seen an unchanged result MinRepeats times, then all
// of those at once, and after that each unchanged read.
func (d *pollDetector) add(session int64, s *traffic.Step, at time.Duration) (found pollStats) {
	key := maphash.Comparable(hashSeed, struct {
		session int64
		op      wire.Op
		path    string
	}{session, s.Op, s.Path})
	e := &d[key%uint64(len(d))]

	switch {
	case e.key != key:
		e.key = key
		e.repeats = 0
		e.held = pollStats{}
	case e.digest == s.Digest:
		e.held.merge(pollStats{1, at - e.last})
		e.repeats++
		if e.repeats >= MinRepeats {
			found, e.held = e.held, pollStats{}
		}
	}

	e.digest, e.last = s.Digest, at
	return found
}
