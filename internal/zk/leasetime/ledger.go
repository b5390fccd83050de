package leasetime

import (
	"sync"
	"time"
)

// ExpiryTracker computes a lower bound on the time at which the leader last reset the session's expiry timer.
// The session cannot expire until one session timeout after that time.
//
// A reply alone proves little: a server that is cut off from the quorum still replies while the others expire
// the session. An acknowledged write proves that the server was in contact with a quorum. Even so, the timer
// may not have been reset for that write, because the server may fail before it next reports its active
// sessions to the leader. The safe bound is the latest answered request, including pings, that was sent at
// least [Budget.ReportDelay] before the write. A reconnect proves nothing, because a leader that has lost its
// quorum still accepts it.
//
// All times are request send times, on a clock that keeps running while the machine is suspended. An
// ExpiryTracker is safe for concurrent use.
type Ledger struct {
	mu               sync.Mutex
	timeout          time.Duration
	observers        bool
	observersKnown   bool            // SetObservers was called
	follower         time.Duration   // the lower bound if the session is on a follower
	observer         time.Duration   // the lower bound if the session may be on an observer
	answeredRequests []time.Duration // send times of recently answered requests, oldest first
}

// minRequestSpacing returns the minimum time between two entries of answeredRequests, which bounds its
// length.
func (k *Ledger) spacing() time.Duration { return min(k.timeout/200, 200*time.Millisecond) }

// Connect records a successful connect request and the granted timeout. The first connect creates the session
// and starts the leader's expiry timer.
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

// Budget returns the lease timing for the session's timeout.
func (k *Ledger) Budget() Budget {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.budget()
}

func (k *Ledger) budget() Budget { return Budget{Timeout: k.timeout, Observers: k.observers} }

// RecordReply records that the request sent at the given time was answered.
func (k *Ledger) RecordReply(sent time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.rememberRequest(sent)
}

// RecordQuorumAck records that a quorum has acknowledged a write.
func (k *Ledger) RecordQuorumAck(sent time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, at := range k.answeredRequests {
		if at+k.reportDelay(false) > sent {
			break
		}
		k.follower = max(k.follower, at)
		if at+k.reportDelay(true) <= sent {
			k.observer = max(k.observer, at)
		}
	}
	k.rememberRequest(sent)
}

func (k *Ledger) reportDelay(observers bool) time.Duration {
	return Budget{Timeout: k.timeout, Observers: observers}.ReportDelay()
}

// rememberRequest records a send time, and drops old ones that no future write can use.
func (k *Ledger) rememberRequest(sent time.Duration) {
	if n := len(k.answeredRequests); n == 0 || sent >= k.answeredRequests[n-1]+k.spacing() {
		k.answeredRequests = append(k.answeredRequests, sent)
	}
	for len(k.answeredRequests) > 1 && k.answeredRequests[1]+k.reportDelay(true) <= sent {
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

// HasFullMargin reports whether the session is as far from expiry as is normal on healthy servers, and will
// remain so while they stay healthy. A recent gap between replies already makes it false, because
// EarliestTimeoutStart lags behind the replies and will later stop advancing for the length of that gap.
func (k *Ledger) Steady(now time.Duration) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	b := k.budget()
	last := k.timeoutStart()
	// gap is the longest tolerated time between replies. The second term is for short timeouts, where a round
	// trip or a busy machine can take longer than a heartbeat interval. The third is for very long timeouts,
	// which have margin to spare, and where one late ping would otherwise make the result false for minutes.
	gap := max(b.LateHeartbeat(), min(b.Timeout/8, time.Second), b.Timeout/32)
	if now-last > b.ReportDelay()+gap {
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

// NextHeartbeatAt returns when the next heartbeat write should be sent: the earliest time at which a write
// would advance EarliestTimeoutStart by about one heartbeat interval, or past a gap in the replies. The
// result is at most [Budget.MaxHeartbeatGap] after now.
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
	if next == since { // there is no newer request to advance to yet, so one must be sent first
		return since + b.Heartbeat()
	}
	return min(next+b.ReportDelay(), now+b.LateHeartbeat())
}
