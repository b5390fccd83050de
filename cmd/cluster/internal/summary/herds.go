package summary

import (
	"hash/maphash"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
)

// MinHerd is the number of sessions that one change must wake to count as a thundering herd.
const MinHerd = 5

const (
	// maxBurstGap is the longest pause within a burst (the watch events caused by one change). A later event
	// is attributed to a new change. The limit is needed for servers that send no zxid with events.
	wavePause = time.Second
	// maxBurstSessions limits the sessions remembered per burst. A change notifies each session once, so a
	// second event for a remembered session starts a new burst.
	maxWaveSessions = 64
)

// waves groups watch events by the change that caused them. It is a fixed-size hash table in which colliding
// entries evict each other.
type waves [1 << 12]wave

// wave tracks the watch events caused by one change to one znode.
type wave struct {
	key      uint64
	zxid     int64
	last     time.Time
	woken    int64
	sessions []int64
}

// herdStats counts the changes that woke at least MinHerdSessions sessions, and records the most sessions
// that one change woke.
type herds struct{ changes, largest int64 }

func (h *herds) merge(from herds) {
	h.changes += from.changes
	h.largest = max(h.largest, from.largest)
}

// add records a watch event and returns its contribution to the herd statistics of its path.
func (all *waves) add(n *traffic.Notification) herds {
	key := maphash.String(seed, n.Path) + uint64(n.Type)
	// The slot depends on the zxid, if the event has one, so interleaved events from two changes are counted
	// separately.
	w := &all[(key+uint64(n.Zxid))%uint64(len(all))]
	if w.key != key || w.zxid != n.Zxid || n.Time.Sub(w.last) > wavePause || slices.Contains(w.sessions, n.Session) {
		*w = wave{key: key, zxid: n.Zxid, sessions: w.sessions[:0]}
	}
	if len(w.sessions) < maxWaveSessions {
		w.sessions = append(w.sessions, n.Session)
	}
	w.last = n.Time
	switch w.woken++; {
	case w.woken == MinHerd:
		return herds{changes: 1, largest: w.woken}
	case w.woken > MinHerd:
		return herds{largest: w.woken}
	}
	return herds{}
}
