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
func (t *ExpiryTracker) minRequestSpacing() time.Duration {
	return min(t.timeout/200, 200*time.Millisecond)
}

// RecordConnect records a successful connect request and the granted timeout. The first connect creates the session
// and starts the leader's expiry timer.
func (t *ExpiryTracker) RecordConnect(sent, timeout time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timeout == 0 {
		t.followerBound, t.observerBound = sent, sent
	}
	t.timeout = timeout
}

// SetObservers records whether the ensemble has observers.
func (t *ExpiryTracker) SetObservers(hasObservers bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hasObservers, t.observersKnown = hasObservers, true
}

// Budget returns the lease timing for the session's timeout.
func (t *ExpiryTracker) Budget() Budget {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.budget()
}

func (t *ExpiryTracker) budget() Budget { return Budget{Timeout: t.timeout, Observers: t.hasObservers} }

// RecordReply records that the request sent at the given time was answered.
func (t *ExpiryTracker) RecordReply(sent time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rememberRequest(sent)
}

// RecordQuorumAck records that a quorum has acknowledged a write.
func (t *ExpiryTracker) RecordQuorumAck(sent time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for _, at := range t.answeredRequests {
		if at+t.reportDelay(false) > sent {
			break
		}
		t.followerBound = max(t.followerBound, at)
		if at+t.reportDelay(true) <= sent {
			t.observerBound = max(t.observerBound, at)
		}
	}

	t.rememberRequest(sent)
}

func (t *ExpiryTracker) reportDelay(observers bool) time.Duration {
	return Budget{Timeout: t.timeout, Observers: observers}.ReportDelay()
}

// rememberRequest records a send time, and drops old ones that no future write can use.
func (t *ExpiryTracker) rememberRequest(sent time.Duration) {
	if n := len(t.answeredRequests); n == 0 || sent >= t.answeredRequests[n-1]+t.minRequestSpacing() {
		t.answeredRequests = append(t.answeredRequests, sent)
	}
	for len(t.answeredRequests) > 1 && t.answeredRequests[1]+t.reportDelay(true) <= sent {
		t.answeredRequests = t.answeredRequests[1:]
	}
}

// EarliestTimeoutStart returns the earliest time at which the session timeout may have started.
func (t *ExpiryTracker) EarliestTimeoutStart() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.timeoutStart()
}

func (t *ExpiryTracker) timeoutStart() time.Duration {
	if t.observersKnown && !t.hasObservers {
		return t.followerBound
	}
	return t.observerBound
}

// HasFullMargin reports whether the session is as far from expiry as is normal on healthy servers, and will
// remain so while they stay healthy. A recent gap between replies already makes it false, because
// EarliestTimeoutStart lags behind the replies and will later stop advancing for the length of that gap.
func (t *ExpiryTracker) HasFullMargin(now time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	b := t.budget()
	last := t.timeoutStart()
	// gap is the longest tolerated time between replies. The second term is for short timeouts, where a round
	// trip or a busy machine can take longer than a heartbeat interval. The third is for very long timeouts,
	// which have margin to spare, and where one late ping would otherwise make the result false for minutes.
	gap := max(b.MaxHeartbeatGap(), min(b.Timeout/8, time.Second), b.Timeout/32)
	if now-last > b.ReportDelay()+gap {
		return false
	}

	for _, at := range t.answeredRequests {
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
func (t *ExpiryTracker) NextHeartbeatAt(now time.Duration) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()

	b := t.budget()
	since := t.timeoutStart()
	next := since
	for _, at := range t.answeredRequests {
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
