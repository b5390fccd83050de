package summary

import (
	"hash/maphash"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
)

// MinHerdSessions is the number of sessions that one change must wake to count as a thundering herd.
const MinHerdSessions = 5

const (
	// maxBurstGap is the longest pause within a burst (the watch events caused by one change). A later event
	// is attributed to a new change. The limit is needed for servers that send no zxid with events.
	maxBurstGap = time.Second
	// maxBurstSessions limits the sessions remembered per burst. A change notifies each session once, so a
	// second event for a remembered session starts a new burst.
	maxBurstSessions = 64
)

// herdDetector groups watch events by the change that caused them. It is a fixed-size hash table in which colliding
// entries evict each other.
type herdDetector [1 << 12]eventBurst

// eventBurst tracks the watch events caused by one change to one znode.
type eventBurst struct {
	key           uint64
	zxid          int64
	lastEventAt   time.Time
	wokenSessions int64
	sessions      []int64
}

// herdStats counts the changes that woke at least MinHerdSessions sessions, and records the most sessions
// that one change woke.
type herdStats struct{ changes, maxSessions int64 }

func (h *herdStats) merge(from herdStats) {
	h.changes += from.changes
	h.maxSessions = max(h.maxSessions, from.maxSessions)
}

// add records a watch event and returns its contribution to the herd statistics of its path.
func (d *herdDetector) add(n *traffic.Notification) herdStats {
	key := maphash.String(hashSeed, n.Path) + uint64(n.Type)
	// The slot depends on the zxid, if the event has one, so interleaved events from two changes are counted
	// separately.
	w := &d[(key+uint64(n.Zxid))%uint64(len(d))]
	if w.key != key || w.zxid != n.Zxid || n.Time.Sub(w.lastEventAt) > maxBurstGap || slices.Contains(w.sessions, n.Session) {
		*w = eventBurst{key: key, zxid: n.Zxid, sessions: w.sessions[:0]}
	}

	if len(w.sessions) < maxBurstSessions {
		w.sessions = append(w.sessions, n.Session)
	}
	w.lastEventAt = n.Time
	w.wokenSessions++

	switch {
	case w.wokenSessions == MinHerdSessions:
		return herdStats{changes: 1, maxSessions: w.wokenSessions}
	case w.wokenSessions > MinHerdSessions:
		return herdStats{maxSessions: w.wokenSessions}
	}
	return herdStats{}
}
