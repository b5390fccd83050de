// Package leasetime contains the timing arithmetic for leases. A lease is the time for which a session, and
// thus its locks, is certain not to expire. [ExpiryTracker] bounds how much of the session timeout has
// elapsed on the servers. [Budget] divides the timeout among the delays that a lock holder must survive:
//
//	timeout = report delay + heartbeat + stall + failover + grace period + reserve
//	   32 s =          8 s +     2.5 s +  10 s +    3.3 s +          5 s +   3.2 s
//
// The terms are explained at [Budget.ReportDelay], [Budget.MaxHeartbeatGap], [MaxStall], [FailoverTime],
// [DefaultGracePeriod] and [Budget.UsableTime], in that order. The report delay, heartbeat and reserve are
// fractions of the timeout. The default timeout is the smallest whole number of seconds that leaves room for
// the other three terms. Servers with the default tickTime grant up to 40 s.
package leasetime

import "time"

// The parts of the budget that do not depend on the session timeout.
const (
	// MaxStall is how long all servers may be unresponsive. It equals the usual syncLimit.
	MaxStall = 10 * time.Second
	// FailoverTime is the time allowed for a leader election, a reconnect and one write.
	FailoverTime = 3 * time.Second
	// DefaultGracePeriod is the default time between sending SIGTERM and SIGKILL to a job that must stop.
	DefaultGracePeriod = 5 * time.Second
)

// DuplicateSignalWindow is the period in which repeated signals count as one, both for zooctl and for its
// job. Duplicates are common: timeout(1) signals its child and then its process group, and systemd signals
// every process in a unit.
const DuplicateSignalWindow = time.Second

// DefaultTimeout is the default session timeout. The package comment derives it.
const DefaultTimeout = 32 * time.Second

// Budget derives the timing of a lease from the session timeout.
type Budget struct {
	Timeout   time.Duration // as granted by the servers
	Observers bool          // the ensemble has observers
}

// ReportDelay returns how long the leader may take to learn that a session has sent a request.
//
// Only the leader expires sessions. A follower reports its active sessions every half tick. An observer may
// report through a follower (observerMasterPort), which takes another half tick. Clients cannot read
// tickTime, but a session timeout is at least two ticks, unless minSessionTimeout is lower.
func (b Budget) ReportDelay() time.Duration {
	if b.Observers {
		return b.Timeout / 2
	}
	return b.Timeout / 4
}

// HeartbeatInterval returns the interval between a session's pings, and between a lock holder's heartbeat writes. It
// is capped so that a holder with a long timeout still notices quickly that its znode was deleted.
func (b Budget) HeartbeatInterval() time.Duration { return min(b.Timeout/16, 4*time.Second) }

// MaxHeartbeatGap returns the longest time between two heartbeats on healthy servers.
func (b Budget) MaxHeartbeatGap() time.Duration {
	return b.HeartbeatInterval() + b.HeartbeatInterval()/4
}

// ReplyTimeout returns how long a lock holder waits for a heartbeat reply before it switches servers. With
// the usual session timeouts it is shorter than [MaxStall], so that one unresponsive server costs less time
// than an unresponsive ensemble.
func (b Budget) ReplyTimeout() time.Duration { return max(b.Timeout/8, time.Second) }

// SuspectAfter returns how much of the session timeout may elapse before the client should suspect that the
// servers have lost contact with the session.
func (b Budget) SuspectAfter() time.Duration { return b.ReportDelay() + b.Timeout/4 }

// UsableTime returns the part of the timeout during which a command may run. The rest is reserved for clock drift
// and for killed processes to exit.
func (b Budget) UsableTime() time.Duration { return b.Timeout - max(b.Timeout/10, time.Second) }

// MaxOutage returns the longest server outage that a lock holder can survive.
func (b Budget) MaxOutage() time.Duration { return max(b.UsableTime()-DefaultGracePeriod, b.Timeout/2) }
