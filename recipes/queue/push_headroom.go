package queue

import (
	"math"
	"sync"
	"time"
)

const (
	// headroomMaxAge is how long a queue is assumed to stay far from full. The cached ACL lasts equally long, and
	// reading that again takes the round trip in which the capacity is checked.
	headroomMaxAge = time.Second

	// maxUnchecked limits the items that one Queue has in flight without a capacity check. It is therefore the most
	// by which they can exceed MaxEntries, if other producers fill half of the queue within headroomMaxAge.
	maxUnchecked = 256
)

// headroom lets small pushes skip the capacity check while the queue is known to be at most half full.
//
// Every item of every producer takes a sequence number. The number in the reply to a push therefore shows how much
// the queue can have grown since the last check.
type headroom struct {
	mu          sync.Mutex
	first, last int64     // while the sequence numbers are in this range, the queue is at most half full
	until       time.Time // when that knowledge expires
	unchecked   int       // number of items in flight that skipped the check
}

// recordCheck notes the result of a capacity check. The range ends well before the sequence numbers are used up, so
// that a check reports that too.
func (h *headroom) recordCheck(next int64, count int) {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.first = next
	h.last = min(next+int64(MaxEntries/2-count), math.MaxInt32-MaxEntries)
	h.until = time.Time{}
}

// recordPush notes the path of an item that has just been added, or "" if the path is unknown.
func (h *headroom) recordPush(path string) {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.until = time.Time{}
	if n, ok := sequenceOf(path); ok && h.first <= n && n < h.last {
		h.until = time.Now().Add(headroomMaxAge)
	}
}

// take reports whether n items may be pushed without a check. If so, the caller must call giveBack afterwards.
func (h *headroom) take(n int) bool {
	h.mu.Lock()
	defer h.mu.Unlock()

	if time.Now().After(h.until) || h.unchecked+n > maxUnchecked {
		return false
	}
	h.unchecked += n
	return true
}

// giveBack notes that n unchecked items are no longer in flight.
func (h *headroom) giveBack(n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.unchecked -= n
}
