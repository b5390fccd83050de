package main

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/raw"
	"github.com/zooctl/zooctl/internal/wire"
)

// rawSession is a minimal protocol client. It sends no pings and does not retry or reconnect by itself.
type rawSession struct {
	addr         string
	replyTimeout time.Duration // timeout for one reply; 0 means defaultReplyTimeout

	conn    *raw.Conn
	session wire.ConnectResponse
}

// connect opens or resumes the session. If the session has expired, connect fails, and the next call opens a
// new session.
func (r *rawSession) connect(ctx context.Context) error {
	if err := r.dial(ctx); err != nil {
		return err
	}
	if err := r.conn.SetDeadline(time.Now().Add(r.timeout())); err != nil {
		return err
	}

	session, err := r.conn.Handshake(wire.ConnectRequest{
		Timeout: int32(sessionTimeout.Milliseconds()), SessionID: r.session.SessionID, Password: r.session.Password,
	})
	if err == nil || errors.Is(err, raw.ErrExpired) {
		r.session = session
	}
	return err
}

// dial connects without opening a session.
func (r *rawSession) dial(ctx context.Context) (err error) {
	r.conn, err = raw.Dial(ctx, r.addr, r.timeout())
	return err
}

// call sends a request and returns the code of its reply.
func (r *rawSession) call(op wire.Op, request wire.Record) (wire.Code, error) {
	if err := r.conn.SetDeadline(time.Now().Add(r.timeout())); err != nil {
		return 0, err
	}
	reply, err := r.conn.Call(op, request, nil)
	return reply.Err, err
}

func (r *rawSession) timeout() time.Duration { return cmp.Or(r.replyTimeout, defaultReplyTimeout) }

// closeSession closes the session if it is connected, which deletes its ephemeral znodes.
func (r *rawSession) closeSession() {
	if r.conn != nil {
		_, _ = r.call(wire.OpCloseSession, nil) // on failure, the session disappears with the ensemble
	}
}

func (r *rawSession) disconnect() {
	if r.conn != nil {
		_ = r.conn.Close() // no replies are needed any more
		r.conn = nil
	}
}
