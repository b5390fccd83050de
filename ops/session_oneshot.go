package ops

import (
	"context"

	"github.com/zooctl/zooctl/internal/zk/session"
)

// disposal is the state of a session that its command can do without: see [session.Disposable]. The Conn outlives
// it: the next request, such as a repetition after a lost reply, opens a new session. Conn.mu guards it.
type disposal struct {
	allowed  bool          // a request has been sent under such a context
	done     bool          // the first session has ended; the second one ends as any other does
	closedOn *zkTransport  // has sent the close behind a read, and takes no more requests
	wanted   chan struct{} // while there is no session: closed by the first request that needs one
}

// closesBehind reports whether the session is to be closed behind requests. The reply to that close is awaited all the
// same: Apache ZooKeeper 3.8 logs a stack trace for each client that hangs up before it. It never travels behind a
// write: a server may throttle that and still carry out the close, which takes away the lock that a repetition needs.
func (c *Conn) closesBehind(ctx context.Context, requests []request) bool {
	if !session.IsLastRead(ctx) || len(requests) != 1 || isWriteOp(requests[0].op) {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.disposal.closedOn == nil && !c.disposal.done
}

// forgetSession lets the Conn outlive the end of a disposable session, and reports whether it was one.
func (c *Conn) forgetSession() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.disposal.allowed || c.disposal.done {
		return false
	}
	c.disposal.done, c.disposal.wanted = true, make(chan struct{})
	c.session.SessionID, c.session.Password = 0, make([]byte, len(c.session.Password))
	close(c.changed)
	c.changed = make(chan struct{})
	return true
}

// usableTransport returns the connection that takes requests, or nil. It asks for a new session if the last one was
// forgotten. The caller holds mu.
func (c *Conn) usableTransport() *zkTransport {
	if c.disposal.wanted != nil {
		close(c.disposal.wanted)
		c.disposal.wanted = nil
	}
	if c.live == c.disposal.closedOn {
		return nil
	}
	return c.live
}

// awaitDemand waits after forgetSession until a request needs a new session. It returns false if the Conn ends first.
func (c *Conn) awaitDemand() bool {
	c.mu.Lock()
	wanted := c.disposal.wanted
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

// awaitEarlyClose waits for the reply to a close behind a read on s, and reports whether s has sent one.
func (c *Conn) awaitEarlyClose(ctx context.Context, s *zkTransport) bool {
	c.mu.Lock()
	sent, pending, changed := c.disposal.closedOn == s, c.live == s, c.changed
	c.mu.Unlock()
	if sent && pending {
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return sent
}
