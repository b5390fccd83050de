package recipelayout

import "slices"

// Origin says who created a znode, and when.
type Origin struct {
	Session int64 // 0 for a persistent znode
	Czxid   int64
}

// FirstWaiter describes the first znode below [PermitWaiters]. The zero value means that nobody waits.
type FirstWaiter struct {
	Origin

	// Unread means that a client waits, but its znode has not been read. It is then assumed to own the last permit
	// znode, if that could be a waiter's.
	Unread bool
}

// PermitHolders returns those of a semaphore's permit znodes, given in queue order, whose clients hold a permit. limit
// is the number of permits, or 0 if it is not stored.
//
// A client gets a permit once fewer than limit znodes precede its own, and keeps it if the limit is lowered. The first
// waiter creates its permit znode before a permit is free. A znode beyond the limit therefore has a holder, unless the
// first waiter's session created it after joining the wait queue.
func PermitHolders[T any](permits []T, origin func(T) Origin, limit int, first FirstWaiter) []T {
	last := len(permits) - 1
	for i := last; i >= max(limit, 1); i-- {
		o := origin(permits[i])
		isFromWaiter := o.Session == first.Session && o.Czxid > first.Czxid
		if first.Unread {
			isFromWaiter = i == last
		}

		if isFromWaiter && o.Session != 0 { // a permit becomes persistent only after it was acquired
			return slices.Concat(permits[:i], permits[i+1:])
		}
	}
	return permits
}
