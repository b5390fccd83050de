// Package raw is a minimal ZooKeeper protocol client for server tests and benchmarks. It has no automatic
// pings, reconnects, retries or deadlines.
package raw

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

const maxFrame = 64 << 20

var (
	// ErrExpired means that the session to be resumed has expired or is unknown to the server.
	ErrExpired = errors.New("the session has expired")
	// ErrClosedByServer means that the server closed the connection.
	ErrClosedByServer = errors.New("the server closed the connection")
)

// Conn is one connection to a server. Its reads are buffered.
type Conn struct {
	net.Conn

	in  *bufio.Reader
	xid int32
}

// Reply is a frame from a server: either the reply to a request or a watch event.
type Reply struct {
	wire.ReplyHeader

	Body []byte
}

// Dial connects without a handshake.
func Dial(ctx context.Context, addr string, timeout time.Duration) (*Conn, error) {
	d := net.Dialer{Timeout: timeout}
	nc, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	return &Conn{Conn: nc, in: bufio.NewReader(nc)}, nil
}

// Read implements io.Reader.
func (c *Conn) Read(b []byte) (int, error) { return c.in.Read(b) }

// Handshake performs the connect handshake, which opens a session or resumes req.SessionID.
func (c *Conn) Handshake(req wire.ConnectRequest) (wire.ConnectResponse, error) {
	resp, err := Handshake(c, c.readFrame, req)
	if err == nil && resp.SessionID == 0 {
		err = ErrExpired
	}
	return resp, err
}

// Handshake writes a connect request to w and decodes the next frame as its response.
func Handshake(w io.Writer, nextFrame func() ([]byte, error), req wire.ConnectRequest) (resp wire.ConnectResponse, err error) {
	if req.Password == nil {
		req.Password = make([]byte, wire.PasswordLen)
	}
	req.HasReadOnly = true
	if _, err := w.Write(wire.Frame(&req)); err != nil {
		return resp, err
	}

	frame, err := nextFrame()
	if err != nil {
		return resp, err
	}
	d := wire.NewDecoder(frame)
	resp.Decode(&d)
	return resp, d.Err()
}

// ReadReply decodes the next frame as a reply or a watch event.
func ReadReply(nextFrame func() ([]byte, error)) (r Reply, err error) {
	frame, err := nextFrame()
	if err != nil {
		return r, err
	}
	d := wire.NewDecoder(frame)
	r.Decode(&d)
	r.Body = d.Rest()
	return r, d.Err()
}

// NextXid returns the xid for the next request. Ping, auth and setWatches use the fixed xids that the
// protocol reserves for them.
func (c *Conn) NextXid(op wire.Op) int32 {
	switch op {
	case wire.OpPing:
		return wire.XidPing
	case wire.OpAuth:
		return wire.XidAuth
	case wire.OpSetWatches, wire.OpSetWatches2:
		return wire.XidSetWatches
	}
	c.xid++
	return c.xid
}

// Send sends a request with an encoded body, and returns the xid that its reply will have.
func (c *Conn) Send(op wire.Op, body []byte) (int32, error) {
	h := wire.RequestHeader{Xid: c.NextXid(op), Op: op}
	frame := append(h.Append(make([]byte, 4)), body...)
	_, err := c.Write(wire.PutLength(frame, 0))
	return h.Xid, err
}

// Receive returns the reply with the given xid. It passes watch events that arrive first to onEvent. If
// onEvent is nil, an event is an error.
func (c *Conn) Receive(xid int32, onEvent func(Reply) error) (Reply, error) {
	for {
		r, err := ReadReply(c.readFrame)
		if err != nil || r.Xid == xid {
			return r, err
		}
		if r.Xid != wire.XidNotification || onEvent == nil {
			return r, fmt.Errorf("reply has xid %d, want %d", r.Xid, xid)
		}
		if err := onEvent(r); err != nil {
			return r, err
		}
	}
}

// Call sends a request and waits for its reply. request may be nil if the operation has no body.
func (c *Conn) Call(op wire.Op, request wire.Record, onEvent func(Reply) error) (Reply, error) {
	var body []byte
	if request != nil {
		body = request.Append(nil)
	}
	xid, err := c.Send(op, body)
	if err != nil {
		return Reply{}, err
	}
	return c.Receive(xid, onEvent)
}

func (c *Conn) readFrame() ([]byte, error) {
	frame, err := wire.ReadFrame(c.in, maxFrame, nil)
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		err = fmt.Errorf("%w: %w", ErrClosedByServer, err)
	}
	return frame, err
}
