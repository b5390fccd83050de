package differ

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// frameTimeout bounds the wait for one frame. A server that exceeds it was starved, which is no
// difference.
const frameTimeout = time.Minute

// sessionTime is the longest timeout that servers give, in milliseconds.
const sessionTime = 40_000

// errEnded means that the server has ended the connection.
var errEnded = errors.New("the server ended the connection")

// reply is one frame, its header taken off.
type reply struct {
	wire.ReplyHeader
	body []byte
}

// client is one session on one connection.
type client struct {
	nc       net.Conn
	br       *bufio.Reader
	xid      int32
	id       int64
	password []byte
	events   []reply // received, and not yet consumed
}

// dial opens a session, or takes one up with its id and password.
func dial(addr string, id int64, password []byte) (*client, error) {
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	if password == nil {
		password = make([]byte, wire.PasswordLen)
	}
	c := &client{nc: nc, br: bufio.NewReader(nc)}
	hello := wire.ConnectRequest{Timeout: sessionTime, SessionID: id, Password: password, HasReadOnly: true}
	err = c.write(wire.Frame(&hello))
	var frame []byte
	if err == nil {
		frame, err = c.frame()
	}
	var r wire.ConnectResponse
	d := wire.NewDecoder(frame)
	r.Decode(&d)
	if err = errors.Join(err, d.Err()); err == nil && r.SessionID == 0 {
		err = fmt.Errorf("session 0x%x is not known", id)
	}
	if err != nil {
		_ = nc.Close()
		return nil, err
	}
	c.id, c.password = r.SessionID, r.Password
	return c, nil
}

func (c *client) write(frame []byte) error {
	_ = c.nc.SetDeadline(time.Now().Add(frameTimeout))
	_, err := c.nc.Write(frame)
	return err
}

func (c *client) frame() ([]byte, error) { return wire.ReadFrame(c.br, 64<<20, nil) }

// send sends a request and returns the xid that its reply will have.
func (c *client) send(op wire.Op, body []byte) (int32, error) {
	xid, ok := map[wire.Op]int32{
		wire.OpPing: wire.XidPing, wire.OpAuth: wire.XidAuth, wire.OpSetWatches: wire.XidSetWatches, wire.OpSetWatches2: wire.XidSetWatches,
	}[op]
	if !ok {
		c.xid++
		xid = c.xid
	}
	h := wire.RequestHeader{Xid: xid, Op: op}
	b := append(h.Append(make([]byte, 4)), body...)
	return xid, c.write(wire.PutLength(b, 0))
}

// receive returns the reply with an xid, and keeps the events that come before it.
func (c *client) receive(xid int32) (reply, error) {
	for {
		frame, err := c.frame()
		var timeout net.Error
		if errors.As(err, &timeout) && timeout.Timeout() {
			return reply{}, fmt.Errorf("no reply within %v", frameTimeout)
		}
		if err != nil {
			return reply{}, errEnded
		}
		var r reply
		d := wire.NewDecoder(frame)
		r.Decode(&d)
		r.body = d.Rest()
		switch {
		case d.Err() != nil:
			return r, d.Err()
		case r.Xid == xid:
			return r, nil
		case r.Xid != wire.XidNotification:
			return r, fmt.Errorf("a reply to %d, want one to %d", r.Xid, xid)
		}
		c.events = append(c.events, r)
	}
}

func (c *client) call(op wire.Op, body []byte) (reply, error) {
	xid, err := c.send(op, body)
	if err != nil {
		return reply{}, errEnded
	}
	return c.receive(xid)
}

// reach returns once the server has applied the transaction with this zxid, and so has
// sent the events that it sets off.
func (c *client) reach(zxid int64) error {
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

// ends reports whether the server ends the connection.
func (c *client) ends() (bool, error) {
	for range pingsUntilOpen {
		if _, err := c.call(wire.OpPing, nil); errors.Is(err, errEnded) {
			return true, nil
		} else if err != nil {
			return false, err
		}
	}
	return false, nil
}

func (c *client) close() { _ = c.nc.Close() }
