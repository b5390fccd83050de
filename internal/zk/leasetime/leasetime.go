// Package leasetime divides a session timeout among the things that a holder needs time for, and
// computes how much of it the servers may have counted.
//
//	timeout = report + heartbeat + stall + change of server + grace + reserve
//	   32 s =    8 s +     2.5 s +  10 s +            3.3 s +   5 s +   3.2 s
//
// Report, heartbeat and reserve are parts of the timeout. The default timeout is the smallest whole
// number of seconds that leaves room for the other three. Servers with the stock tick grant 40 s.
package leasetime

import "time"

// The terms of the sum that do not depend on the timeout.
const (
	// Stall is how long all servers may be silent. It equals the stock syncLimit.
	Stall = 10 * time.Second
	// ServerChange is the time for an election, a new connection and one write.
	ServerChange = 3 * time.Second
	// Grace is the default time between SIGTERM and SIGKILL.
	Grace = 5 * time.Second
)

// SameRequest is the time in which a repeated signal counts once, for zooctl as for its job. timeout(1) signals its
// child and then its group, and systemd signals every process of a unit.
const SameRequest = time.Second

// DefaultTimeout is the session timeout that the sum needs.
const DefaultTimeout = 32 * time.Second

// Budget is the division of one session's timeout.
type Budget struct {
	Timeout   time.Duration // as granted by the servers
	Observers bool          // the ensemble has observers
}

// Report returns how long the leader may take to learn of a request.
//
// Only the leader expires sessions. A follower reports its active sessions every half tick. An
// observer may report through a follower (observerMasterPort), which takes another half tick.
// Clients cannot read the tick, but a timeout is at least two ticks, unless minSessionTimeout is lower.
func (b Budget) Report() time.Duration {
	if b.Observers {
		return b.Timeout / 2
	}
	return b.Timeout / 4
}

// Heartbeat returns the time between two pings of a session, and between two writes of a holder.
// The limit makes a holder with a long timeout notice soon that its znode was deleted.
func (b Budget) Heartbeat() time.Duration { return min(b.Timeout/16, 4*time.Second) }

// LateHeartbeat returns the longest time between two heartbeats on healthy servers.
func (b Budget) LateHeartbeat() time.Duration { return b.Heartbeat() + b.Heartbeat()/4 }

// ReplyTimeout returns how long a holder waits for the reply to a heartbeat before it changes the
// server. It is shorter than a stall, so one silent server costs less than all of them.
func (b Budget) ReplyTimeout() time.Duration { return max(b.Timeout/8, time.Second) }

// Doubt returns the used part of the timeout from which the servers may not be hearing the session.
func (b Budget) Doubt() time.Duration { return b.Report() + b.Timeout/4 }

// End returns the part of the timeout that a command may use. The rest is the reserve: clocks
// differ, and killed processes need time to end.
func (b Budget) End() time.Duration { return b.Timeout - max(b.Timeout/10, time.Second) }

// Outage returns the longest time without servers that a holder can survive.
func (b Budget) Outage() time.Duration { return max(b.End()-Grace, b.Timeout/2) }
