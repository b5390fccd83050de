package differ

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/raw"
	"github.com/zooctl/zooctl/internal/wire"
)

// frameTimeout limits the wait for one frame. A timeout is blamed on an overloaded server, and is not
// reported as a difference between the ensembles.
const frameTimeout = time.Minute

// sessionTimeoutMillis is the longest session timeout that the servers grant.
const sessionTimeoutMillis = 40_000

type reply = raw.Reply

// client is one session on one connection.
type client struct {
	nc        *raw.Conn
	sessionID int64
	password  []byte
	events    []reply // watch events received but not yet recorded
}

// dial opens a new session, or resumes the session with the given id and password.
func dial(addr string, id int64, password []byte) (*client, error) {
	nc, err := raw.Dial(context.Background(), addr, frameTimeout)
	if err != nil {
		return nil, err
	}
	_ = nc.SetDeadline(time.Now().Add(frameTimeout))
	session, err := nc.Handshake(wire.ConnectRequest{Timeout: sessionTimeoutMillis, SessionID: id, Password: password})
	if err != nil {
		_ = nc.Close()
		return nil, err
	}
	return &client{nc: nc, sessionID: session.SessionID, password: session.Password}, nil
}

// send sends a request and returns the xid that its reply will have.
func (c *client) send(op wire.Op, body []byte) (int32, error) {
	_ = c.nc.SetDeadline(time.Now().Add(frameTimeout))
	return c.nc.Send(op, body)
}

// receive returns the reply with the given xid. Watch events that arrive before it are appended to c.events.
func (c *client) receive(xid int32) (reply, error) {
	return c.nc.Receive(xid, func(event reply) error {
		c.events = append(c.events, event)
		return nil
	})
}

func (c *client) call(op wire.Op, body []byte) (reply, error) {
	xid, err := c.send(op, body)
	if err != nil {
		return reply{}, raw.ErrClosedByServer
	}
	return c.receive(xid)
}

// awaitZxid waits until the server has applied the transaction zxid, and has therefore sent the watch events
// that it triggered.
func (c *client) awaitZxid(zxid int64) error {
	for end := time.Now().Add(frameTimeout); ; {
		r, err := c.call(wire.OpPing, nil)
		if err != nil || r.Zxid >= zxid {
			return err
		}
		if time.Now().After(end) {
			return fmt.Errorf("the server is at zxid 0x%x, behind 0x%x", r.Zxid, zxid)
		}
	}
}

// pingsUntilOpen is the number of answered pings after which a connection counts as open. Apache ZooKeeper may
// answer a few between an error reply and closing the connection.
const pingsUntilOpen = 1000

// closedByServer reports whether the server closes the connection within pingsUntilOpen pings.
func (c *client) closedByServer() (bool, error) {
	for range pingsUntilOpen {
		if _, err := c.call(wire.OpPing, nil); errors.Is(err, raw.ErrClosedByServer) {
			return true, nil
		} else if err != nil {
			return false, err
		}
	}
	return false, nil
}

func (c *client) close() { _ = c.nc.Close() }
