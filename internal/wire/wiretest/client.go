// Package wiretest provides protocol-level test helpers. [Client] is a raw ZooKeeper client that sends only the frames
// it is given and exposes every frame it receives; it never pings or reconnects. [Proxy] counts requests and injects
// network faults.
package wiretest

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/raw"
	"github.com/zooctl/zooctl/internal/wire"
)

// Patience is the general timeout for tests. A Client also resets its connection's deadline to it with each
// request. It is long enough that only a failing test reaches it.
const Patience = 2 * time.Minute

// Reply is one frame from a server, split into header and body.
type Reply struct {
	wire.ReplyHeader
	Body []byte
}

// Client is a raw connection to a server. Methods without an error result fail the test if an error occurs.
type Client struct {
	t    testing.TB
	br   *bufio.Reader
	xid  int32
	Conn net.Conn
	Resp wire.ConnectResponse // the server's response to Hello
}

// Dial connects to a server without a handshake.
func Dial(t testing.TB, addr string) (*Client, error) {
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { _ = nc.Close() })
	_ = nc.SetDeadline(time.Now().Add(Patience))
	return &Client{t: t, Conn: nc, br: bufio.NewReader(nc)}, nil
}

// Encrypt switches the connection to TLS.
func (c *Client) Encrypt(cfg *tls.Config) {
	c.Conn = tls.Client(c.Conn, cfg)
	c.br = bufio.NewReader(c.Conn)
}

// Hello opens or resumes a session.
func (c *Client) Hello(req wire.ConnectRequest) (err error) {
	c.Resp, err = raw.Handshake(c.Conn, c.Frame, req)
	return err
}

// Connect opens a session, trying again while the ensemble has no leader.
func Connect(t testing.TB, addr string, timeoutMS int32) *Client {
	t.Helper()
	var err error
	for end := time.Now().Add(Patience); time.Now().Before(end); time.Sleep(2 * time.Millisecond) {
		var c *Client
		if c, err = Dial(t, addr); err != nil {
			continue
		}
		if err = c.Hello(wire.ConnectRequest{Timeout: timeoutMS}); err == nil {
			return c
		}
		_ = c.Conn.Close()
	}

	t.Fatalf("no session on %s: %v", addr, err)
	return nil
}

// Send sends one request and returns its xid. If r is nil, the request has no body.
func (c *Client) Send(op wire.Op, r wire.Record) int32 {
	c.t.Helper()
	c.xid++
	xid := c.xid
	switch op {
	case wire.OpPing:
		xid = wire.XidPing
	case wire.OpSetWatches:
		xid = wire.XidSetWatches
	}

	h := wire.RequestHeader{Xid: xid, Op: op}
	frame := wire.Frame(&h)
	if r != nil {
		frame = wire.Frame(&h, r)
	}

	_ = c.Conn.SetDeadline(time.Now().Add(Patience)) // if the connection is closed, Write reports that
	if _, err := c.Conn.Write(frame); err != nil {
		c.t.Fatalf("send %v: %v", op, err)
	}
	return xid
}

// Frame reads the next frame without decoding it.
func (c *Client) Frame() ([]byte, error) { return wire.ReadFrame(c.br, 64<<20, nil) }

// TryRecv reads the next reply or watch event.
func (c *Client) TryRecv() (Reply, error) {
	r, err := raw.ReadReply(c.Frame)
	return Reply(r), err
}

// Recv is like TryRecv, but fails the test on an error.
func (c *Client) Recv() Reply {
	c.t.Helper()
	r, err := c.TryRecv()
	if err != nil {
		c.t.Fatalf("receive: %v", err)
	}
	return r
}

// Call sends one request and returns its reply, which must be the next frame.
func (c *Client) Call(op wire.Op, r wire.Record) Reply {
	c.t.Helper()
	xid := c.Send(op, r)
	got := c.Recv()
	if got.Xid != xid {
		c.t.Fatalf("%v: got a frame with xid %d, want %d: %q", op, got.Xid, xid, got.Body)
	}
	return got
}

// Must is like Call, but fails the test if the server returns an error code.
func (c *Client) Must(op wire.Op, r wire.Record) Reply {
	c.t.Helper()
	got := c.Call(op, r)
	if got.Err != wire.CodeOK {
		c.t.Fatalf("%v %+v: %v", op, r, got.Err)
	}
	return got
}

// Event reads the next frame, which must be an event.
func (c *Client) Event() wire.WatcherEvent {
	c.t.Helper()
	r := c.Recv()
	if r.Xid != wire.XidNotification {
		c.t.Fatalf("got a reply to %d, want an event", r.Xid)
	}

	var e wire.WatcherEvent
	d := wire.NewDecoder(r.Body)
	e.Decode(&d)
	if d.Err() != nil {
		c.t.Fatal(d.Err())
	}
	return e
}

// Closed waits for the server to close the connection.
func (c *Client) Closed() {
	c.t.Helper()
	for {
		if _, err := c.TryRecv(); err != nil {
			var timeout net.Error
			if errors.As(err, &timeout) && timeout.Timeout() {
				c.t.Fatal("the server did not end the connection")
			}
			return
		}
	}
}

// Word sends a four-letter word and returns the response. Its timeout is short enough for the caller to
// retry, because Apache ZooKeeper 3.8 may never answer a word that arrives during startup.
func Word(addr, w string) (string, error) {
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		return "", err
	}
	defer nc.Close()
	_ = nc.SetDeadline(time.Now().Add(Patience / 10))
	if _, err := io.WriteString(nc, w); err != nil {
		return "", err
	}
	b, err := io.ReadAll(nc)
	return string(b), err
}

// Create returns a request for a znode with the open ACL.
func Create(path, data string, flags int32) *wire.CreateRequest {
	return &wire.CreateRequest{Path: path, Data: []byte(data), ACL: wire.WorldACL(), Flags: flags}
}

// Read returns a read request without a watch.
func Read(path string) *wire.PathWatchRequest { return &wire.PathWatchRequest{Path: path} }

// ReadWatch returns a read request that sets a watch.
func ReadWatch(path string) *wire.PathWatchRequest {
	return &wire.PathWatchRequest{Path: path, Watch: true}
}

// Data decodes the reply to getData.
func Data(t testing.TB, r Reply) (string, wire.Stat) {
	t.Helper()
	var g wire.GetDataResponse
	d := wire.NewDecoder(r.Body)
	g.Decode(&d)
	if d.Err() != nil || r.Err != wire.CodeOK {
		t.Fatalf("getData: %v, %v", r.Err, d.Err())
	}
	return string(g.Data), g.Stat
}
