package leasetime

import (
	"sync"
	"time"
)

// Ledger computes when the session timeout may have started at the servers.
//
// An answer of a server proves little: a server that has lost the quorum still answers, while the
// others let the session expire. An acknowledged write proves more, since it needed a quorum. But
// the timeout does not start at the write: the server that took it may have failed before its next
// report to the leader. It starts at the newest request, even a ping, that was sent at least the
// time of a report before the write. A new connection proves nothing, because a leader that has lost
// its quorum accepts it.
//
// All times are those at which requests were sent, by a clock that includes the time when the
// machine sleeps. Several goroutines may use a Ledger.
type Ledger struct {
	mu               sync.Mutex
	timeout          time.Duration
	observers        bool
	observersKnown   bool            // SetObservers was called
	follower         time.Duration   // earliest start of the timeout if a follower reports the session
	observer         time.Duration   // the same for an observer
	answeredRequests []time.Duration // recent requests with an answer, in order
}

// spacing returns the minimum time between two remembered requests.
func (k *Ledger) spacing() time.Duration { return min(k.timeout/200, 200*time.Millisecond) }

// Connect records a connect request that was granted a timeout. The first one creates the session,
// and the leader's timeout starts with it.
func (k *Ledger) Connect(sent, timeout time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.timeout == 0 {
		k.follower, k.observer = sent, sent
	}
	k.timeout = timeout
}

// SetObservers records whether the ensemble has observers.
func (k *Ledger) SetObservers(some bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.observers, k.observersKnown = some, true
}

// Budget returns the session's budget.
func (k *Ledger) Budget() Budget {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.budget()
}

func (k *Ledger) budget() Budget { return Budget{Timeout: k.timeout, Observers: k.observers} }

// Hear records the answer to a request.
func (k *Ledger) Hear(sent time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.rememberRequest(sent)
}

// Agree records that a quorum has acknowledged a write.
func (k *Ledger) Agree(sent time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, at := range k.answeredRequests {
		if at+k.report(false) > sent {
			break
		}
		k.follower = max(k.follower, at)
		if at+k.report(true) <= sent {
			k.observer = max(k.observer, at)
		}
	}
	k.rememberRequest(sent)
}

func (k *Ledger) report(observers bool) time.Duration {
	return Budget{Timeout: k.timeout, Observers: observers}.Report()
}

// rememberRequest remembers sent, and forgets times that no later write needs.
func (k *Ledger) rememberRequest(sent time.Duration) {
	if n := len(k.answeredRequests); n == 0 || sent >= k.answeredRequests[n-1]+k.spacing() {
		k.answeredRequests = append(k.answeredRequests, sent)
	}
	for len(k.answeredRequests) > 1 && k.answeredRequests[1]+k.report(true) <= sent {
		k.answeredRequests = k.answeredRequests[1:]
	}
}

// Since returns the earliest time at which the session timeout may have started.
func (k *Ledger) Since() time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.timeoutStart()
}

func (k *Ledger) timeoutStart() time.Duration {
	if k.observersKnown && !k.observers {
		return k.follower
	}
	return k.observer
}

// Steady reports whether the session has the margin of a holder on healthy servers, and keeps it
// while they stay healthy. A recent gap between answers counts already: Since stands still for as
// long when it reaches the gap.
func (k *Ledger) Steady(now time.Duration) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	b := k.budget()
	last := k.timeoutStart()
	// The floor is for short timeouts, where a round trip or a busy machine outlasts a heartbeat. A very
	// long timeout has margin to spare, and a late ping would cost it minutes.
	gap := max(b.LateHeartbeat(), min(b.Timeout/8, time.Second), b.Timeout/32)
	if now-last > b.Report()+gap {
		return false
	}
	for _, at := range k.answeredRequests {
		if at-last > gap {
			return false
		}
		last = max(last, at)
	}
	return now-last <= gap
}

// Due returns the time from which a write advances Since by about a heartbeat, or across a gap. It
// is at most a late heartbeat after now.
func (k *Ledger) Due(now time.Duration) time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	b := k.budget()
	since := k.timeoutStart()
	next := since
	for _, at := range k.answeredRequests {
		if next > since && at > since+b.LateHeartbeat() {
			break
		}
		next = max(next, at)
	}
	if next == since { // a later write needs a request to count from
		return since + b.Heartbeat()
	}
	return min(next+b.Report(), now+b.LateHeartbeat())
}
