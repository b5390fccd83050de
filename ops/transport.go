package ops

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

const (
	// maxReply is the maximum length of a reply, in bytes. It is far above the default jute.maxbuffer, because
	// a list of children may be longer, and has to be read to delete them.
	maxReply = 64 << 20
	// maxHello is the maximum length of the first reply, in bytes. A longer one is not from ZooKeeper.
	maxHello = 1 << 10
	// ownXids is the first xid for requests of this package. The library counts from 1 and does not get this
	// far.
	ownXids = 1 << 30
)

// zkTransport is the net.Conn for go-zookeeper. It finds a server by itself, so that a server that refuses the
// session costs milliseconds instead of a pause of the library, which is a second. It reads whole frames, and
// passes only replies to the library's own requests on.
//
// It also tracks the events that the session has received. The library uses the zxid of replies for that, but
// a reply may come before the library sets the watches of a lost connection again. The server would then not
// report the changes in between.
type zkTransport struct {
	c     *Conn
	since int64  // all events up to this zxid were read on earlier connections; 0 on the first
	again bool   // the watches of earlier connections are set; always true on the first
	hello []byte // the library's connect request
	head  []byte // data that the library has not read yet
	br    *bufio.Reader

	seen atomic.Pointer[Mark] // all events up to here have been read
	anew atomic.Int32         // xid of the library's request that sets the watches of earlier connections; or 0

	mu     sync.Mutex
	inner  net.Conn // nil before the handshake
	over   bool
	tails  []*Tail
	pings  []time.Duration // times of the unanswered pings, by Awake
	pinger *time.Timer     // for the next ping; nil before the handshake

	write sync.Mutex // for writing whole frames
}

func (c *Conn) newTransport(string, string, time.Duration) (net.Conn, error) {
	if c.ctx.Err() != nil || c.leaving.Load() {
		// The library retries at once until it is told to quit.
		time.Sleep(time.Millisecond)
		return nil, ErrClosed
	}
	since := c.heard.Load()
	s := &zkTransport{c: c, since: since, again: since == 0}
	s.seen.Store(&Mark{})
	return s, nil
}

// Write sends frames of the library, which writes each in one call.
func (s *zkTransport) Write(b []byte) (int, error) {
	s.mu.Lock()
	inner, over := s.inner, s.over
	s.mu.Unlock()
	switch {
	case over:
		return 0, net.ErrClosed
	case inner == nil:
		s.hello = append([]byte(nil), b...)
		return len(b), nil
	}
	if len(b) >= 8 && int32(binary.BigEndian.Uint32(b[4:])) == wire.XidPing {
		s.pingSent()
	}
	if len(b) >= 20 && wire.Op(binary.BigEndian.Uint32(b[8:])) == wire.OpSetWatches {
		since := s.since
		if since == 0 { // these watches were set on this connection
			since = s.seen.Load().Zxid
		}
		b = append([]byte(nil), b...)
		binary.BigEndian.PutUint64(b[12:], uint64(since))
		s.anew.Store(int32(binary.BigEndian.Uint32(b[4:])))
	}
	s.write.Lock()
	defer s.write.Unlock()
	return inner.Write(b)
}

// Read returns the frames that are for the library.
func (s *zkTransport) Read(b []byte) (int, error) {
	if s.br == nil {
		if err := s.connect(); err != nil {
			return 0, err
		}
	}
	for len(s.head) == 0 {
		if err := s.next(); err != nil {
			s.broken()
			return 0, err
		}
	}
	n := copy(b, s.head)
	s.head = s.head[n:]
	return n, nil
}

// next reads one frame. If the server is silent for two thirds of the session timeout, the connection ends;
// several pings have had no answer by then.
func (s *zkTransport) next() error {
	if err := s.inner.SetReadDeadline(time.Now().Add(s.c.SessionTimeout() * 2 / 3)); err != nil {
		return err
	}
	frame, err := wire.ReadFrame(s.br, maxReply, nil)
	if long, ok := errors.AsType[*wire.FrameTooLongError](err); ok && long.Length > 0 {
		return s.skip(long)
	}
	if err != nil {
		return err
	}
	var h wire.ReplyHeader
	d := wire.NewDecoder(frame)
	if h.Decode(&d); d.Err() != nil {
		return d.Err()
	}
	for z := s.c.zxid.Load(); h.Zxid > z && !s.c.zxid.CompareAndSwap(z, h.Zxid); z = s.c.zxid.Load() {
	}
	if h.Xid == wire.XidNotification {
		s.notify(h, d)
	} else { // a server sends the events of a transaction before any reply with its zxid
		seen := max(h.Zxid, s.seen.Load().Zxid)
		s.seen.Store(&Mark{seen, time.Now()})
		if s.again = s.again || h.Xid > 0 && h.Xid == s.anew.Load(); s.again {
			s.c.heard.Store(seen)
		}
	}
	if h.Xid == wire.XidPing {
		s.pingAnswered()
	}
	switch {
	case h.Xid >= ownXids:
		s.c.deliver(h, d.Rest())
	case h.Xid == wire.XidAuth:
		if h.Err != wire.CodeOK {
			s.c.lose(fmt.Errorf("%w: the server refused the identity", ErrNoAuth))
		}
	default:
		clear(frame[4:12]) // the zxid
		s.head = append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
	}
	return nil
}

// skip skips a reply that is too long. A request of this package fails with an error; a request of the library
// ends the connection.
func (s *zkTransport) skip(long *wire.FrameTooLongError) error {
	head := make([]byte, 16)
	if _, err := io.ReadFull(s.br, head); err != nil {
		return err
	}
	var h wire.ReplyHeader
	d := wire.NewDecoder(head)
	if h.Decode(&d); h.Xid < ownXids {
		return long
	}
	for left := long.Length - int64(len(head)); left > 0; {
		n, err := io.CopyN(io.Discard, s.br, min(left, maxReply))
		if err != nil {
			return err
		}
		left -= n
		_ = s.inner.SetReadDeadline(time.Now().Add(s.c.SessionTimeout() * 2 / 3)) // on failure the next read fails too
	}
	s.c.settle(h.Xid, outcome{err: fmt.Errorf("%w: the reply has %d bytes", ErrTooLarge, long.Length)})
	return nil
}

// broken closes this connection. Its pending requests fail.
func (s *zkTransport) broken() {
	c := s.c
	c.mu.Lock()
	var calls map[int32]*call
	if c.live == s {
		c.live = nil
		close(c.changed)
		c.changed = make(chan struct{})
		calls = c.takeCalls()
	}
	c.mu.Unlock()
	s.shut()
	for _, k := range calls {
		k.done <- outcome{err: errCut}
	}
}

func (s *zkTransport) shut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.over {
		for _, t := range s.tails {
			close(t.over)
		}
	}
	s.over = true
	if s.pinger != nil {
		s.pinger.Stop()
	}
	if s.inner != nil {
		_ = s.inner.Close() // nothing is left to send
	}
}

// Close closes the connection for the library.
func (s *zkTransport) Close() error {
	s.broken()
	return nil
}

// zkTransport sets the deadlines of its socket itself.

// SetDeadline does nothing.
func (s *zkTransport) SetDeadline(time.Time) error { return nil }

// SetReadDeadline does nothing.
func (s *zkTransport) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline does nothing.
func (s *zkTransport) SetWriteDeadline(time.Time) error { return nil }

// LocalAddr returns no address.
func (s *zkTransport) LocalAddr() net.Addr { return nil }

// RemoteAddr returns no address.
func (s *zkTransport) RemoteAddr() net.Addr { return nil }
