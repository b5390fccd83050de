package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
)

// task is one request that the load generator sends.
type task struct {
	op   wire.Op
	path string
	body wire.Record
}

// pipelinedSession is a session of the load generator. Each of its workers keeps one request in flight.
// Servers reply in request order, so a single goroutine can serve all workers and batch their next requests
// into one write. This keeps the generator cheap, and leaves most of the CPU to the servers.
type pipelinedSession struct {
	rawSession

	br      *bufio.Reader
	workers []*worker
	waiting []*worker // workers awaiting a reply, in request order
	out     []byte
	times   []time.Duration // latency of each operation in this run
}

func newPipelinedSession(ctx context.Context, server string) (*pipelinedSession, error) {
	s := &pipelinedSession{addr: server, replyTimeout: sessionTimeout}
	if err := s.connect(ctx); err != nil {
		s.disconnect()
		return nil, fmt.Errorf("no session with %s: %w", server, err)
	}
	s.br = bufio.NewReaderSize(s.conn, 64<<10)
	return s, nil
}

// runOne executes a task synchronously. No other request may be in flight.
func (s *pipelinedSession) runOne(t *task) error {
	code, err := s.call(t.op, t.body)
	if err == nil && code != wire.CodeOK {
		err = code
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", t.op, t.path, err)
	}
	return nil
}

// run makes the workers run the tasks from next until there are none, or one fails.
func (s *pipelinedSession) run(next func(*worker) *task) error {
	if err := s.conn.SetDeadline(time.Time{}); err != nil { // runWorkers closes the connection on cancellation
		return err
	}

	s.times, s.waiting = s.times[:0], s.waiting[:0]
	for _, w := range s.workers {
		w.started = 0
		s.enqueue(w, next)
	}

	var frame []byte
	var failure error
	for len(s.waiting) > 0 {
		if len(s.out) > 0 && !s.hasBufferedReply() {
			if _, err := s.conn.Write(s.out); err != nil {
				return err
			}
			s.out = s.out[:0]
		}

		var err error
		if frame, err = wire.ReadFrame(s.br, wire.DefaultMaxFrame, frame); err != nil {
			return err
		}

		w := s.waiting[0]
		s.waiting = s.waiting[1:]
		if err := s.checkReply(w, frame); err != nil && failure == nil {
			failure = fmt.Errorf("%s %s: %w", w.task.op, w.task.path, err)
			next = func(*worker) *task { return nil }
		}

		s.times = append(s.times, time.Since(w.sent))
		s.enqueue(w, next)
	}
	return failure
}

// hasBufferedReply reports whether a complete reply can be read without blocking.
func (s *pipelinedSession) hasBufferedReply() bool {
	if s.br.Buffered() < 4 {
		return false
	}
	head, err := s.br.Peek(4)
	return err == nil && s.br.Buffered() >= 4+int(binary.BigEndian.Uint32(head))
}

// enqueue appends the worker's next request, if any, to the output buffer.
func (s *pipelinedSession) enqueue(w *worker, next func(*worker) *task) {
	t := next(w)
	if t == nil {
		return
	}

	start := len(s.out)
	h := wire.RequestHeader{Xid: s.conn.NextXid(t.op), Op: t.op}
	s.out = wire.PutLength(t.body.Append(h.Append(append(s.out, 0, 0, 0, 0))), start)

	s.waiting = append(s.waiting, w)
	w.task = t
	w.xid = h.Xid
	w.sent = time.Now()
	w.started++
}

// checkReply verifies that frame is a successful reply to the worker's request.
func (s *pipelinedSession) checkReply(w *worker, frame []byte) error {
	var h wire.ReplyHeader
	d := wire.NewDecoder(frame)
	h.Decode(&d)

	switch {
	case d.Err() != nil:
		return d.Err()
	case h.Xid != w.xid:
		return fmt.Errorf("reply has xid %d, want %d", h.Xid, w.xid)
	case h.Err != wire.CodeOK:
		return h.Err
	case w.task.op != wire.OpGetData:
		return nil
	}

	if n := len(d.Bytes()); n != valueSize {
		return fmt.Errorf("reply has %d bytes of data, want %d", n, valueSize)
	}
	return nil
}
