package ops

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/session"
)

// oneShotState is the state of a one-shot session: a session without ephemeral znodes or watches, which may
// be closed early to save a round trip (see [session.OneShot]). The Conn outlives such a session. The next
// request, such as a retry after a lost reply, opens a new session. The fields are guarded by Conn.mu.
type oneShotState struct {
	enabled       bool          // a request has been sent with a one-shot context
	discarded     bool          // the first session is over; the second will not be replaced
	closeSentOn   *zkTransport  // connection that has pipelined closeSession and accepts no more requests
	sessionNeeded chan struct{} // non-nil between sessions; closed when a request needs a new session
}

// shouldPipelineClose reports whether to send closeSession together with requests. Close still waits for the
// reply, because Apache ZooKeeper 3.8 logs a stack trace for each client that hangs up earlier. The close is
// never pipelined after a write: a server may throttle the write but execute the close, releasing a lock that
// the retry needs.
func (c *Conn) shouldPipelineClose(ctx context.Context, requests []request) bool {
	if !session.ClosesAfterRead(ctx) || slices.ContainsFunc(requests, func(r request) bool { return isWriteOp(r.op) }) {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.oneShot.closeSentOn == nil && !c.oneShot.discarded
}

// forgetSession discards a one-shot session, so that the Conn can open a new one. It returns false if the
// session is not one-shot or has already been replaced.
func (c *Conn) forgetSession() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.oneShot.enabled || c.oneShot.discarded {
		return false
	}

	c.oneShot.discarded, c.oneShot.sessionNeeded = true, make(chan struct{})
	c.session.SessionID, c.session.Password = 0, make([]byte, len(c.session.Password))
	close(c.changed)
	c.changed = make(chan struct{})
	return true
}

// usableTransport returns the connection to send requests on, or nil. After forgetSession, it triggers the
// opening of a new session. The caller must hold c.mu.
func (c *Conn) usableTransport() *zkTransport {
	if c.oneShot.sessionNeeded != nil {
		close(c.oneShot.sessionNeeded)
		c.oneShot.sessionNeeded = nil
	}
	if c.liveTransport == c.oneShot.closeSentOn {
		return nil
	}
	return c.liveTransport
}

// awaitSessionNeeded blocks after forgetSession until a request needs a new session. It returns false if the
// Conn is closed first.
func (c *Conn) awaitSessionNeeded() bool {
	c.mu.Lock()
	wanted := c.oneShot.sessionNeeded
	c.mu.Unlock()
	if wanted == nil {
		return true
	}

	select {
	case <-wanted:
		return true
	case <-c.ctx.Done():
		return false
	}
}

// awaitEarlyClose reports whether a closeSession request was pipelined on s, and if so waits for the reply.
func (c *Conn) awaitEarlyClose(ctx context.Context, s *zkTransport) bool {
	c.mu.Lock()
	sent := c.oneShot.closeSentOn == s
	pending := c.liveTransport == s
	changed := c.changed
	c.mu.Unlock()
	if sent && pending {
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return sent
}
