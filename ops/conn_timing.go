package ops

import (
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// This file has the timing rules of serverSearch. A client cannot tell a slow server from a frozen one, so a
// change that helps in one scenario often harms another. The test in internal/scorecard checks them together.

const (
	// tcpHeadStart is how long an address gets to accept a connection before the next one is tried in
	// parallel. It is short, because a TCP connect costs a server almost nothing.
	tcpHeadStart = 300 * time.Millisecond
	// redialInterval is how long a TCP connect may be pending before another one to the same address starts.
	// A load balancer may pass the new one to a live server.
	redialInterval = 400 * time.Millisecond
	// These bound the time for a server to open a session before the next one is asked in parallel. The
	// time is longer than tcpHeadStart, because an unneeded session costs two transactions.
	minSessionHeadStart, maxSessionHeadStart = 500 * time.Millisecond, 3 * time.Second
	// slowRetryInterval is the time between retries in a long outage. Faster retries from a large fleet would
	// flood the servers while they recover.
	slowRetryInterval = 2 * time.Second
	// maxLongAttempts is the number of pending attempts at which redials get at most DefaultConnectTimeout.
	// With a long connect timeout, they would otherwise use up the host's maxClientCnxns.
	maxLongAttempts = 4
	// minRefusals is the number of refused connections that Dial needs to conclude that no server is running.
	// Behind a load balancer, each connection may reach a different server.
	minRefusals = 8
	// outageReportDelay is the time without a server after which Config.NoServer is called. Most elections are shorter.
	outageReportDelay = 2 * time.Second
	// diagnosisInterval is the minimum time between diagnoses of a server, each of which needs a connection.
	diagnosisInterval = 5 * time.Second
)

// stepTimeout returns the usual time limit for each step of an attempt.
func (s *serverSearch) stepTimeout() time.Duration {
	return max(s.transport.c.cfg.ConnectTimeout, minSessionHeadStart)
}

// attemptTimeout returns the time limit for each step of the next attempt at addr. A resuming session waits
// for at least a third of its timeout, because a repeated request joins the end of the server's queue.
func (s *serverSearch) attemptTimeout(addr string) time.Duration {
	timeout := max(s.stepTimeout(), s.transport.c.SessionTimeout()/3)
	if s.pending[addr] != nil && s.pendingCount >= maxLongAttempts {
		return min(timeout, DefaultConnectTimeout)
	}
	return timeout
}

// resetHeadStarts lets a new session ask every server within half of the connect timeout. A resuming session
// must reconnect before it expires, so it allows little more than its usual handshake time.
func (s *serverSearch) resetHeadStarts() {
	c := s.transport.c
	share := c.cfg.ConnectTimeout / time.Duration(max(2*len(c.servers()), 5))
	s.sessionHeadStart, s.tcpHeadStart = min(max(share, minSessionHeadStart), maxSessionHeadStart), tcpHeadStart
	if s.resuming {
		usual := min(c.handshakeTime()*3/2, s.stepTimeout()/2)
		s.sessionHeadStart, s.tcpHeadStart = max(minSessionHeadStart, usual), max(tcpHeadStart, usual)
	}
}

// sparesHandshakes reports whether the search gives a silent server more time, to avoid needless TLS handshakes.
// After an election, each server has a queue of handshakes, and asking another server only lengthens the queues. A
// single address gets no extra time, because it may be a load balancer with a frozen backend.
func (s *serverSearch) sparesHandshakes() bool {
	return s.resuming && s.transport.c.cfg.TLS != nil && s.severalAddresses
}

// headStart returns the time for a connected server to open the session before the next one is asked. Even the
// longer time for TLS lets a waiting request get past two frozen servers within the connect timeout.
func (s *serverSearch) headStart() time.Duration {
	if !s.sparesHandshakes() {
		return s.sessionHeadStart
	}
	return max(s.sessionHeadStart, min(s.sessionTimeout/16, s.stepTimeout()*2/5))
}

// turnLength returns how long attempt a may be the only one with a connect request. The request and the steps of a
// SASL login wait in the same queue as the TLS handshake did, so its duration shows how busy the server is. The
// upper limit leaves time to save a lease if the server freezes after a slow handshake.
func (s *serverSearch) turnLength(a *connectAttempt) time.Duration {
	return max(minSessionHeadStart, min(8*a.tlsTime, s.sessionTimeout/4))
}

// winnerHeadStart returns how long no other request is sent when the winner must be contacted again. Another
// request would move the session once more. But a single address may lead to a frozen backend this time.
func (s *serverSearch) winnerHeadStart() time.Duration {
	if len(s.attemptCounts) == 1 {
		return s.stepTimeout()
	}
	return s.attemptTimeout("")
}

// mayBeOneFrozenBackend reports whether it is too early to report the silence of the only address. Behind a
// load balancer, a third of all successful cron jobs would otherwise print a warning.
func (s *serverSearch) mayBeOneFrozenBackend() bool {
	for addr, a := range s.pending {
		if a.isConnected() && len(s.attemptCounts) == 1 && s.attemptCounts[addr] < 3 {
			return true
		}
	}
	return false
}

// mayFindAnotherBackend reports whether a new session should retry refused connections without a pause.
func (s *serverSearch) mayFindAnotherBackend() bool {
	return !s.resuming && s.refusals < minRefusals && time.Since(s.startedAt) < time.Second
}

// isLongOutage reports whether fast retries can no longer save a lease.
func (s *serverSearch) isLongOutage() bool { return time.Since(s.startedAt) > s.sessionTimeout }

// retryInterval returns usual, or a longer interval in a long outage. A resuming session always retries about
// three times per timeout, because a restarted ensemble keeps each session for one more timeout.
func (s *serverSearch) retryInterval(usual time.Duration) time.Duration {
	if s.isLongOutage() {
		usual = await.Jitter(slowRetryInterval)
	}
	if s.resuming {
		return min(usual, await.Jitter(s.sessionTimeout/3))
	}
	return usual
}

func (s *serverSearch) redialInterval() time.Duration { return s.retryInterval(redialInterval) }

// untilRedial returns the time until the silence of attempt a justifies another connection to its address. A
// load balancer may have passed the attempt to a frozen server, and Apache ZooKeeper forgets connections that
// arrive while it loads its database. But if the server is just slow, each request occupies a connection slot.
//
// A new session therefore waits for half of the time that Dial has left. A resuming session waits longer as
// the search goes on, because each request undoes a slow server's progress. Silent addresses take turns.
//
// With the default timeout, Dial tries a single address at least five times. If one of three backends is
// frozen, fewer than one command in 200 then fails.
func (s *serverSearch) untilRedial(a *connectAttempt) time.Duration {
	spent, silent := a.startedAt.Sub(s.startedAt), len(s.pending)
	wait := maxSessionHeadStart
	if s.resuming {
		wait = max(2*s.sessionHeadStart, min(s.sessionTimeout/16, slowRetryInterval), min(spent, s.sessionTimeout)/5)
	} else if s.isLongOutage() { // after this long, the servers are not just slow
		silent = 1
	} else if left := s.transport.c.dialTimeout - spent; left > 0 {
		wait = min(wait, max(left/time.Duration(silent+1), redialInterval))
	}

	silence := time.Duration(silent) * wait
	if s.sparesHandshakes() {
		// A second handshake would queue behind the first. It helps only if every server has forgotten its
		// connection, and then it must still come in time to save a lease.
		silence = max(silence, s.sessionTimeout/4)
	}
	return silence - time.Since(a.startedAt)
}

// limitToRedial shortens a wait so that it ends when the next redial is due.
func (s *serverSearch) limitToRedial(wait time.Duration) time.Duration {
	for _, a := range s.pending {
		if d := s.untilRedial(a); d > 0 {
			wait = min(wait, d)
		}
	}
	return wait
}
