package ops

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// errReplaced means that the server opened a new session instead of resuming the old one, as ClickHouse
// Keeper always does.
var errReplaced = fmt.Errorf("%w: the server has answered with another session", ErrSessionExpired)

// checkSession verifies that resp grants the session with the given ID. An ID of 0 accepts any new session.
func checkSession(resp wire.ConnectResponse, id int64) error {
	switch {
	case resp.SessionID == 0 || resp.Timeout <= 0:
		return ErrSessionExpired
	case id != 0 && resp.SessionID != id:
		return errReplaced
	}
	return nil
}

// adopt installs the connection of a successful attempt as the session's live connection.
func (s *zkTransport) adopt(a *connectAttempt) error {
	c := s.c
	if err := checkSession(a.resp, c.SessionID()); err != nil {
		if errors.Is(err, errReplaced) {
			lastReplaced.Store(c)
		}
		if !c.forgetSession() {
			c.markEnded(err)
		}
		a.opened = a.resp.SessionID != 0
		a.abandon()
		return err
	}
	timeout := time.Duration(a.resp.Timeout) * time.Millisecond
	c.reloader.accept(a.credentials)
	c.mu.Lock()
	c.credentials = a.credentials
	c.mu.Unlock()
	if first := s.firstRequests(); len(first) > 0 {
		_ = a.conn.SetDeadline(time.Now().Add(silenceLimit(timeout)))
		if _, err := a.conn.Write(first); err != nil {
			_ = a.conn.Close() // the first read fails, and the session reconnects
		}
	}
	_ = a.conn.SetDeadline(time.Time{})
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		_ = a.conn.Close()
		return c.err
	}
	c.confirmed.Connect(a.requestSentAt, timeout)
	s.unread = append(binary.BigEndian.AppendUint32(nil, uint32(len(a.frame))), a.frame...)
	s.mu.Lock()
	s.inner = a.conn
	s.br = bufio.NewReaderSize(deadlineReader{a.conn, a.br, silenceLimit(timeout)}, 64<<10)
	s.mu.Unlock()
	c.session, c.live = a.resp, s
	c.server = a.server
	if took := MonotonicNow() - a.requestSentAt; c.handshake == 0 || took < c.handshake {
		c.handshake = took
	}
	c.next = slices.Index(c.cfg.Servers, a.server) + 1
	c.fatalErr = nil
	s.schedulePing(MonotonicNow() - a.requestSentAt)
	clear(c.serverErrs)
	close(c.changed)
	c.changed = make(chan struct{})
	return nil
}

// restoreRequests returns the frames that must be sent first on a new connection: the auth requests, and then
// the setWatches requests that restore the session's watches.
func (s *zkTransport) firstRequests() []byte {
	var frames []byte
	for _, id := range s.c.auth() {
		if !id.isSASL() { // SASL was already done during the handshake
			frames = append(frames, authFrame(id)...)
		}
	}
	for _, r := range s.c.watches.requests(s.c.eventsReadZxid.Load(), s.c.batchBytes()/2) {
		frames = append(frames, wire.Frame(&wire.RequestHeader{Xid: wire.XidSetWatches, Op: wire.OpSetWatches}, r)...)
		s.restoring++
	}
	return frames
}
