package ops

import (
	"cmp"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// schedulePing sends a ping every heartbeat interval until the connection is closed. elapsed is the part of
// the first interval that has already passed since the connect request.
//
// The bound on the session's expiry (see [Conn.Elapsed]) is computed from answered requests, and
// go-zookeeper's pings are too infrequent to keep it tight. Without the extra pings, an idle client would
// need many seconds, rather than a single write, before [Conn.Steady] became true.
func (z *zkTransport) schedulePing(elapsed time.Duration) {
	interval := z.c.expiry.Budget().HeartbeatInterval() - elapsed

	z.mu.Lock()
	defer z.mu.Unlock()
	if z.closed {
		return
	}

	z.pingTimer = time.AfterFunc(interval, func() {
		if z.pingTimedOut() {
			z.disconnect()
			return
		}

		// The reader notices if the write fails.
		_, _ = z.Write(wire.Frame(&wire.RequestHeader{Xid: wire.XidPing, Op: wire.OpPing}))
		z.schedulePing(0)
	})
}

// minPingTimeout is the minimum wait for a ping reply before switching servers. It keeps sessions with a
// short timeout from leaving a server that is merely busy.
const minPingTimeout = 5 * time.Second

// pingTimedOut reports whether an idle session should switch servers because its pings go unanswered, so
// it may be missing watch events. It returns false while a request is pending, since the pings may be queued
// behind that request.
//
// A session that cannot be resumed waits for the read timeout instead. ClickHouse Keeper may answer nothing for five
// seconds while its leader changes.
func (z *zkTransport) pingTimedOut() bool {
	z.c.mu.Lock()
	idle := len(z.c.pendingCalls) == 0
	canResume := !endsWithConnection(z.c.session)
	z.c.mu.Unlock()

	limit := max(z.c.expiry.Budget().ReplyTimeout(), minPingTimeout)
	z.mu.Lock()
	defer z.mu.Unlock()
	return idle && canResume && len(z.unansweredPings) > 1 && MonotonicNow()-z.unansweredPings[0] >= limit
}

// pingSent records the time of a ping before it is written.
func (z *zkTransport) pingSent() {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.unansweredPings = append(z.unansweredPings, MonotonicNow())
}

// pingAnswered records the answer to the oldest ping. All pings have the same xid.
func (z *zkTransport) pingAnswered() {
	z.mu.Lock()
	defer z.mu.Unlock()

	z.refusedSince = 0
	if len(z.unansweredPings) > 0 {
		z.c.expiry.RecordReply(z.unansweredPings[0])
		z.unansweredPings = z.unansweredPings[1:]
	}
}

// pingRefused records that the oldest ping has failed with "operation timeout". It returns an error if the session
// should leave the server.
//
// That is the answer of a ClickHouse Keeper server without a leader, which keeps its connections open but sends no
// more watch events. Leaving Keeper ends the session and its jobs, so the client first waits out an ordinary election.
func (z *zkTransport) pingRefused() error {
	z.mu.Lock()
	defer z.mu.Unlock()

	sent := MonotonicNow()
	if len(z.unansweredPings) > 0 {
		sent = z.unansweredPings[0]
		z.unansweredPings = z.unansweredPings[1:]
	}

	z.refusedSince = cmp.Or(z.refusedSince, sent)
	if MonotonicNow()-z.refusedSince >= minPingTimeout {
		return errDisconnected
	}
	return nil
}
