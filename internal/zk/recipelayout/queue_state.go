package recipelayout

import "time"

// ItemState is the state of a queue's item.
type ItemState int

// The states of an item.
const (
	ItemWaiting ItemState = iota
	ItemTaken             // a consumer has claimed the item
	ItemDelayed           // the item is not due yet
	ItemElapsed           // the item is due, but a consumer must delete its delay and the claim that hides it
)

// QueueState determines the states of a queue's items.
type QueueState struct {
	Claimed map[string]bool   // names of the items that are claimed by a consumer or hidden by a delay
	Delays  map[string]string // maps an item's name to the name of its znode below QueueDelayed
}

// ParseQueueState turns the children of QueueTaken and QueueDelayed into the state of a queue.
func ParseQueueState(claims, delays []string) QueueState {
	s := QueueState{Claimed: make(map[string]bool, len(claims)), Delays: make(map[string]string, len(delays))}
	for _, item := range claims {
		s.Claimed[item] = true
	}
	for _, delay := range delays {
		if item, _ := ParseDelay(delay); item != "" {
			s.Delays[item] = delay
		}
	}
	return s
}

// Item returns the state of the named item, and its due time if it has one. dueInName is the due time in the name of
// an item of Curator's DistributedDelayQueue, or zero.
func (s QueueState) Item(name string, dueInName, now time.Time) (state ItemState, due time.Time) {
	delay, hasDelay := s.Delays[name]
	if _, due = ParseDelay(delay); due.IsZero() {
		due = dueInName
	}

	switch {
	case now.Before(due):
		return ItemDelayed, due
	case hasDelay:
		return ItemElapsed, due
	case s.Claimed[name]:
		return ItemTaken, due
	}
	return ItemWaiting, due
}
