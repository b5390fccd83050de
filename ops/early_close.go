package ops

import (
	"context"

	"github.com/zooctl/zooctl/internal/session"
	"github.com/zooctl/zooctl/ops/wire"
)

// earlyClose is the state of a close that travels behind the last request: see [session.LastRead]. The Conn outlives
// it: the next request, such as a repetition after a lost reply, opens a new session. Conn.mu guards it.
type earlyClose struct {
	sentOn     *zkTransport  // nil before; it takes no more requests. A Conn closes early only once
	unanswered bool          // the session may have ended by it
	disowned   bool          // it has not ended the session, which therefore ends as any other does
	resumed    bool          // the session has had a connection since, so callers may wait for its watches
	wanted     chan struct{} // while there is no session: closed by the first request that needs one
}

// closesBehind reports whether the session is to be closed behind a request.
func (c *Conn) closesBehind(ctx context.Context, r request) bool {
	if !session.EndsAt(ctx, isWriteOp(r.op)) {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.early.sentOn == nil
}

// showsForeignEnd reports whether a reply says that the session had ended, or that another client had
// taken it over, as one does to end it.
func (k *call) showsForeignEnd(out outcome) bool {
	code := out.code
	if out.err == nil && code == wire.CodeOK && k.write.op == wire.OpMulti {
		code = multiCode(out.body)
	}
	return code == wire.CodeSessionMoved || replies[code].effect == expired
}

// disownEarlyClose records that the close was not sent, or has come too late to be the reason for the session's end.
func (c *Conn) disownEarlyClose() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.early.unanswered {
		c.early.unanswered, c.early.disowned = false, true
	}
}

// hasClosedEarly reports whether a request may be repeated on another session than its first attempt.
func (c *Conn) hasClosedEarly() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.early.sentOn != nil && !c.early.disowned
}

// forgetClosedSession takes the end of the session for the effect of an early close, and reports whether there was one.
func (c *Conn) forgetClosedSession() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.early.unanswered {
		return false
	}
	c.early.unanswered = false
	if !c.early.resumed { // otherwise the new session opens at once, and its watches report what has gone
		c.early.wanted = make(chan struct{})
	}
	c.session.SessionID, c.session.Password = 0, make([]byte, len(c.session.Password))
	close(c.changed)
	c.changed = make(chan struct{})
	return true
}

// usableTransport returns the connection that takes requests, or nil. It asks for a new session if the last one was
// closed early. The caller holds mu.
func (c *Conn) usableTransport() *zkTransport {
	if c.early.wanted != nil {
		close(c.early.wanted)
		c.early.wanted = nil
	}
	if c.live == c.early.sentOn {
		return nil
	}
	return c.live
}

// awaitDemand waits after an early close until a request needs a new session. It returns false if the Conn ends first.
func (c *Conn) awaitDemand() bool {
	c.mu.Lock()
	wanted := c.early.wanted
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

// awaitEarlyClose waits for the reply to an early close on s, and reports whether s has had one.
func (c *Conn) awaitEarlyClose(ctx context.Context, s *zkTransport) bool {
	c.mu.Lock()
	sent, pending, changed := c.early.sentOn == s, c.live == s, c.changed
	c.mu.Unlock()
	if sent && pending {
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return sent
}
