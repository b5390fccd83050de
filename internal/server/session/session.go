// Package session tracks session deadlines on the leader. A [Clock] finds the sessions that have been inactive for
// longer than their timeout.
//
// A Clock is a passive data structure: it starts no goroutines, takes no locks and closes no sessions.
// Callers pass in the current time, so tests do not have to wait.
package session

import (
	"container/heap"
	"time"
)

// Clock holds a deadline for each session. Create one with [NewClock].
//
// Touches are far more frequent than expiries, so the heap is updated lazily. Touch only changes a session's
// deadline, at the cost of one map lookup. The heap position is corrected when the old deadline is reached.
type Clock struct {
	byID       map[int64]*entry
	byDeadline deadlineHeap
}

type entry struct {
	id           int64
	timeout      time.Duration
	deadline     time.Time // when it expires
	heapDeadline time.Time // sort key in the heap, never later than deadline
	heapIndex    int       // -1 after Expired has returned the session
}

// NewClock returns a clock without sessions.
func NewClock() *Clock { return &Clock{byID: make(map[int64]*entry)} }

// Add adds a session, or restarts its timeout if it already exists.
func (c *Clock) Add(id int64, timeout time.Duration, now time.Time) {
	c.Remove(id)
	e := &entry{id: id, timeout: timeout, deadline: now.Add(timeout)}
	e.heapDeadline = e.deadline
	c.byID[id] = e
	heap.Push(&c.byDeadline, e)
}

// Touch restarts a session's timeout, even if Expired has already returned the session. It ignores unknown
// sessions.
func (c *Clock) Touch(id int64, now time.Time) {
	e := c.byID[id]
	if e == nil {
		return
	}
	if d := now.Add(e.timeout); d.After(e.deadline) {
		e.deadline = d
	}
	if e.heapIndex < 0 {
		e.heapDeadline = e.deadline
		heap.Push(&c.byDeadline, e)
	}
}

// Remove removes a session.
func (c *Clock) Remove(id int64) {
	e := c.byID[id]
	if e == nil {
		return
	}
	delete(c.byID, id)
	if e.heapIndex >= 0 {
		heap.Remove(&c.byDeadline, e.heapIndex)
	}
}

// Reset removes all sessions.
func (c *Clock) Reset() {
	clear(c.byID)
	c.byDeadline = nil
}

// Len returns the number of sessions.
func (c *Clock) Len() int { return len(c.byID) }

// Expired returns the IDs of the sessions whose deadline is at or before now. A session is not returned a
// second time unless it is touched or added again.
func (c *Clock) Expired(now time.Time) []int64 {
	var ids []int64
	for len(c.byDeadline) > 0 && !c.byDeadline[0].heapDeadline.After(now) {
		e := c.byDeadline[0]
		if e.deadline.After(now) { // touched since it was queued
			e.heapDeadline = e.deadline
			heap.Fix(&c.byDeadline, 0)
			continue
		}
		heap.Pop(&c.byDeadline)
		ids = append(ids, e.id)
	}
	return ids
}

// Next returns the earliest time at which Expired can return a session.
func (c *Clock) Next() (time.Time, bool) {
	if len(c.byDeadline) == 0 {
		return time.Time{}, false
	}
	return c.byDeadline[0].heapDeadline, true
}

// deadlineHeap is a min-heap of sessions, ordered by heapDeadline.
type deadlineHeap []*entry

func (h deadlineHeap) Len() int           { return len(h) }
func (h deadlineHeap) Less(i, j int) bool { return h[i].heapDeadline.Before(h[j].heapDeadline) }
func (h deadlineHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].heapIndex, h[j].heapIndex = i, j
}

func (h *deadlineHeap) Push(x any) {
	e := x.(*entry)
	e.heapIndex = len(*h)
	*h = append(*h, e)
}

func (h *deadlineHeap) Pop() any {
	old := *h
	e := old[len(old)-1]
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	e.heapIndex = -1
	return e
}
