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
type ExpiryTracker struct {
	mu               sync.Mutex
	timeout          time.Duration
	hasObservers     bool
	observersKnown   bool            // SetObservers was called
	followerBound    time.Duration   // the lower bound if the session is on a follower
	observerBound    time.Duration   // the lower bound if the session may be on an observer
	answeredRequests []time.Duration // send times of recently answered requests, oldest first
}

// minRequestSpacing returns the minimum time between two entries of answeredRequests, which bounds its
// length.
func (k *ExpiryTracker) minRequestSpacing() time.Duration {
	return min(k.timeout/200, 200*time.Millisecond)
}

// RecordConnect records a successful connect request and the granted timeout. The first connect creates the session
// and starts the leader's expiry timer.
func (k *ExpiryTracker) RecordConnect(sent, timeout time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.timeout == 0 {
		k.followerBound, k.observerBound = sent, sent
	}
	k.timeout = timeout
}

// SetObservers records whether the ensemble has observers.
func (k *ExpiryTracker) SetObservers(hasObservers bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.hasObservers, k.observersKnown = hasObservers, true
}

// Budget returns the lease timing for the session's timeout.
func (k *ExpiryTracker) Budget() Budget {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.budget()
}

func (k *ExpiryTracker) budget() Budget { return Budget{Timeout: k.timeout, Observers: k.hasObservers} }

// RecordReply records that the request sent at the given time was answered.
func (k *ExpiryTracker) RecordReply(sent time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.rememberRequest(sent)
}

// RecordQuorumAck records that a quorum has acknowledged a write.
func (k *ExpiryTracker) RecordQuorumAck(sent time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, at := range k.answeredRequests {
		if at+k.reportDelay(false) > sent {
			break
		}
		k.followerBound = max(k.followerBound, at)
		if at+k.reportDelay(true) <= sent {
			k.observerBound = max(k.observerBound, at)
		}
	}
	k.rememberRequest(sent)
}

func (k *ExpiryTracker) reportDelay(observers bool) time.Duration {
	return Budget{Timeout: k.timeout, Observers: observers}.ReportDelay()
}

// rememberRequest records a send time, and drops old ones that no future write can use.
func (k *ExpiryTracker) rememberRequest(sent time.Duration) {
	if n := len(k.answeredRequests); n == 0 || sent >= k.answeredRequests[n-1]+k.minRequestSpacing() {
		k.answeredRequests = append(k.answeredRequests, sent)
	}
	for len(k.answeredRequests) > 1 && k.answeredRequests[1]+k.reportDelay(true) <= sent {
		k.answeredRequests = k.answeredRequests[1:]
	}
}

// EarliestTimeoutStart returns the earliest time at which the session timeout may have started.
func (k *ExpiryTracker) EarliestTimeoutStart() time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.timeoutStart()
}

func (k *ExpiryTracker) timeoutStart() time.Duration {
	if k.observersKnown && !k.hasObservers {
		return k.followerBound
	}
	return k.observerBound
}

// HasFullMargin reports whether the session is as far from expiry as is normal on healthy servers, and will
// remain so while they stay healthy. A recent gap between replies already makes it false, because
// EarliestTimeoutStart lags behind the replies and will later stop advancing for the length of that gap.
func (k *ExpiryTracker) HasFullMargin(now time.Duration) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	b := k.budget()
	last := k.timeoutStart()
	// gap is the longest tolerated time between replies. The second term is for short timeouts, where a round
	// trip or a busy machine can take longer than a heartbeat interval. The third is for very long timeouts,
	// which have margin to spare, and where one late ping would otherwise make the result false for minutes.
	gap := max(b.MaxHeartbeatGap(), min(b.Timeout/8, time.Second), b.Timeout/32)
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
func (k *ExpiryTracker) NextHeartbeatAt(now time.Duration) time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	b := k.budget()
	since := k.timeoutStart()
	next := since
	for _, at := range k.answeredRequests {
		if next > since && at > since+b.MaxHeartbeatGap() {
			break
		}
		next = max(next, at)
	}
	if next == since { // there is no newer request to advance to yet, so one must be sent first
		return since + b.HeartbeatInterval()
	}
	return min(next+b.ReportDelay(), now+b.MaxHeartbeatGap())
}
