package ops

import (
	"bufio"
	"context"
	"errors"
	"io"
	"time"

	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/ops/wire"
)

// Ticket contains the data with which another process can close a session. It is as secret as a password.
type Ticket struct {
	Servers  []string
	Session  int64
	Password []byte
	Timeout  time.Duration
	TLS      *TLS   `json:",omitempty"`
	SASL     []Auth `json:",omitempty"` // servers may require SASL on every connection
}

// Ticket returns the session's ticket.
func (c *Conn) Ticket() Ticket {
	t := Ticket{Servers: c.cfg.Servers, Session: c.SessionID(), Password: c.Password(), Timeout: c.SessionTimeout(), TLS: c.cfg.TLS}
	for _, id := range c.auth() {
		if id.Scheme == SchemeSASL {
			t.SASL = append(t.SASL, id)
		}
	}
	return t
}

// End closes the session and returns when its ephemeral znodes are deleted. It tries the servers in turn until
// ctx ends. It moves the session away from its owner, which must have ended.
func (t Ticket) End(ctx context.Context) error {
	err := Retry(ctx, func(err error) bool { return !errors.Is(err, errNotResumed) }, func() error {
		err := errors.New("no servers are given")
		for _, server := range t.Servers {
			if err = t.endAt(ctx, server); err == nil || errors.Is(err, errNotResumed) {
				return err
			}
		}
		return err
	})
	if err != nil {
		err = errors.Join(ctx.Err(), err)
	}
	return fail("close", "", err)
}

var errNotResumed = errtext.New(ErrUnsupported, "the servers cannot resume a session, so it ends after its timeout")

// endTimeout limits the attempt at one server.
const endTimeout = 2 * time.Second

func (t Ticket) endAt(ctx context.Context, server string) error {
	ctx, cancel := context.WithTimeout(ctx, endTimeout)
	defer cancel()
	tcp, err := open(ctx, server)
	if err != nil {
		return err
	}
	defer tcp.Close()
	stop := context.AfterFunc(ctx, func() { _ = tcp.Close() })
	defer stop()
	nc := tcp
	if t.TLS != nil {
		if nc, err = t.TLS.encrypt(ctx, tcp, server); err != nil {
			return err
		}
	}
	hello := wire.ConnectRequest{Timeout: int32(t.Timeout.Milliseconds()), SessionID: t.Session, Password: t.Password}
	a := &attempt{conn: nc, br: bufio.NewReader(nc)}
	if err := a.handshake(&hello, t.SASL); err != nil {
		return err
	}
	switch err := checkSession(a.resp, t.Session); {
	case errors.Is(err, errReplaced):
		a.opened = true
		a.leave()
		return errNotResumed
	case err != nil:
		return nil // the session has already ended
	}
	if _, err := nc.Write(wire.Frame(&wire.RequestHeader{Xid: 1, Op: wire.OpCloseSession})); err != nil {
		return err
	}
	// The reply comes after the end of the session; events of its watches may come before.
	for {
		frame, err := wire.ReadFrame(a.br, maxReply, nil)
		if err != nil {
			if errors.Is(err, io.EOF) {
				return errors.New("the server closed the connection without an answer")
			}
			return err
		}
		var h wire.ReplyHeader
		if decode(frame, &h) == nil && h.Xid == 1 {
			return codeError(h.Err)
		}
	}
}
