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

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/session"
)

const (
	// maxReplyBytes is the maximum length of a reply, unless Config.MaxBuffer is larger. It is far above the
	// default jute.maxbuffer, because a child list can exceed that limit, and the children cannot be deleted
	// without listing them.
	maxReplyBytes = 64 << 20
	// maxConnectResponse is the maximum length of the first reply, in bytes. A longer one is not from ZooKeeper.
	maxConnectResponse = 1 << 10
	// firstOwnXid is the start of the xid range for this package's requests. go-zookeeper counts from 1 and
	// never reaches it.
	firstOwnXid = 1 << 30
)

// zkTransport is the net.Conn given to go-zookeeper. It selects a server itself, so that skipping an unusable
// server takes milliseconds instead of the library's one-second pause. It reads whole frames and dispatches
// replies to their calls and events to their watches.
type zkTransport struct {
	connNumber        int32 // 1 for the first connection of the session
	c                 *Conn
	connectRequest    []byte // the library's connect request
	unread            []byte // data that the library has not read yet
	br                *bufio.Reader
	pendingSetWatches int // number of setWatches requests awaiting a reply

	lastReply        atomic.Pointer[Mark] // zxid and time of the latest reply; earlier watch events have been read
	minRoundTrip     atomic.Int64         // the shortest round trip; 0 before the first reply
	hitUnsupportedOp atomic.Bool          // the connection was closed because of an unsupported operation

	mu              sync.Mutex
	socket          net.Conn // nil before the handshake
	closed          bool
	tails           []*Tail
	unansweredPings []time.Duration // send times (MonotonicNow) of the unanswered pings
	refusedSince    time.Duration   // send time of the first ping in a series of refused ones, or 0
	pingTimer       *time.Timer     // for the next ping; nil before the handshake

	writeMu sync.Mutex // serializes frame writes
}

func (c *Conn) newTransport(string, string, time.Duration) (net.Conn, error) {
	if c.ctx.Err() != nil || c.closing.Load() {
		// go-zookeeper redials immediately until it is closed, so avoid a busy loop.
		time.Sleep(time.Millisecond)
		return nil, ErrClosed
	}
	s := &zkTransport{c: c, connNumber: c.connectionCount.Add(1)}
	s.lastReply.Store(&Mark{})
	return s, nil
}

// Write sends b, which must consist of whole frames, as go-zookeeper's writes do. The first write is the
// connect request, which is saved until Read selects a server.
func (z *zkTransport) Write(b []byte) (int, error) {
	z.mu.Lock()
	inner, ended := z.socket, z.closed
	z.mu.Unlock()
	switch {
	case ended:
		return 0, net.ErrClosed
	case inner == nil:
		z.connectRequest = append([]byte(nil), b...)
		return len(b), nil
	}

	if len(b) >= 8 && int32(binary.BigEndian.Uint32(b[4:])) == wire.XidPing {
		z.pingSent()
	}

	z.writeMu.Lock()
	defer z.writeMu.Unlock()
	return inner.Write(b)
}

// Read returns the frames that go-zookeeper must see, such as the connect response, and dispatches all other
// frames itself. The first call connects to a server.
func (z *zkTransport) Read(b []byte) (int, error) {
	if z.br == nil {
		if !z.c.awaitSessionNeeded() {
			return 0, ErrClosed
		}
		if err := z.connect(); err != nil {
			return 0, err
		}
	}

	for len(z.unread) == 0 {
		if err := z.readFrame(); err != nil {
			z.disconnect()
			return 0, err
		}
	}

	n := copy(b, z.unread)
	z.unread = z.unread[n:]
	return n, nil
}

// readTimeout returns how long a server may send nothing before the client disconnects. By then, several
// pings have gone unanswered.
func readTimeout(timeout time.Duration) time.Duration {
	return min(timeout*2/3, max(timeout/3, 10*time.Second))
}

// deadlineReader sets a deadline per read rather than per frame, so that a long reply on a slow link does not
// time out.
type deadlineReader struct {
	conn    net.Conn
	r       io.Reader // reads from conn
	timeout time.Duration
}

func (r deadlineReader) Read(b []byte) (int, error) {
	if err := r.conn.SetReadDeadline(time.Now().Add(r.timeout)); err != nil {
		return 0, err
	}
	return r.r.Read(b)
}

// readFrame reads and dispatches one frame. After an error, the caller must close the connection.
func (z *zkTransport) readFrame() error {
	frame, err := wire.ReadFrame(z.br, max(maxReplyBytes, z.c.cfg.MaxBuffer), nil)
	if long, ok := errors.AsType[*wire.FrameTooLongError](err); ok && long.Length > 0 {
		return z.skipOversized(long)
	}
	if err != nil {
		return err
	}

	var h wire.ReplyHeader
	d := wire.NewDecoder(frame)
	h.Decode(&d)
	if d.Err() != nil {
		return d.Err()
	}

	z.c.zxid.Store(max(h.Zxid, z.c.zxid.Load())) // only one connection reads at a time
	if h.Xid == wire.XidNotification {
		return z.dispatchEvent(h, d)
	}

	z.noteZxid(h.Zxid)
	switch {
	case h.Xid >= firstOwnXid:
		z.c.completeCall(h.Xid, callOutcome{code: h.Err, zxid: h.Zxid, body: d.Rest()})
	case h.Xid == wire.XidAuth:
		err := z.applyReplyCode(h.Err, false)
		if err != nil && !isRetryable(err) {
			z.c.markEnded(fmt.Errorf("%w: the server rejected the credentials", ErrNoAuth))
		}
		return err
	case h.Xid == wire.XidSetWatches:
		z.pendingSetWatches--
		return z.applyReplyCode(h.Err, false) // on failure, the next connection restores the watches
	case h.Xid == wire.XidPing:
		if replyCodes[h.Err].effect == effectReconnect || replyCodes[h.Err].effect == effectExpired {
			return z.applyReplyCode(h.Err, false)
		}
		if h.Err == wire.CodeOperationTimeout {
			return z.pingRefused()
		}
		z.pingAnswered()
	default:
		z.unread = append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)
	}
	return nil
}

// noteZxid records the zxid of a reply. A server sends a transaction's watch events before any reply with
// that zxid, but only for watches that are already registered. So eventsReadZxid must not advance while
// watches are being restored.
func (z *zkTransport) noteZxid(zxid int64) {
	seen := max(zxid, z.lastReply.Load().Zxid)
	z.lastReply.Store(&Mark{seen, time.Now()})
	if z.pendingSetWatches == 0 {
		z.c.eventsReadZxid.Store(max(seen, z.c.eventsReadZxid.Load()))
	}
}

func (z *zkTransport) noteRoundTrip(d time.Duration) {
	if fastest := z.minRoundTrip.Load(); fastest == 0 || int64(d) < fastest {
		z.minRoundTrip.Store(int64(d))
	}
}

// minRoundTrip returns the shortest round-trip time on the current connection, or 0 if it is unknown.
func (c *Conn) minRoundTrip() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.liveTransport == nil {
		return 0
	}
	return time.Duration(c.liveTransport.minRoundTrip.Load())
}

// skipOversized skips a reply that is too long, and fails its call.
func (z *zkTransport) skipOversized(long *wire.FrameTooLongError) error {
	var head [4]byte
	if _, err := io.ReadFull(z.br, head[:]); err != nil {
		return err
	}
	xid := int32(binary.BigEndian.Uint32(head[:]))
	if xid < firstOwnXid {
		return long
	}
	if _, err := io.CopyN(io.Discard, z.br, long.Length-int64(len(head))); err != nil {
		return err
	}

	err := errtext.New(errors.Join(ErrTooLarge, session.ErrLongReply), "%v: the reply has %d bytes", ErrTooLarge, long.Length)
	z.c.completeCall(xid, callOutcome{err: err})
	return nil
}

// disconnect closes this connection. Its pending requests fail, and a session that cannot be resumed ends.
func (z *zkTransport) disconnect() {
	c := z.c
	c.mu.Lock()
	var calls map[int32]*call
	endsSession := false
	if c.liveTransport == z {
		endsSession = endsWithConnection(c.session) && !c.closing.Load() // Keeper hangs up after closeSession
		c.liveTransport = nil
		close(c.changed)
		c.changed = make(chan struct{})
		calls = c.takeCalls()
		z.recordOutage(calls)
	}
	c.mu.Unlock()

	z.closeSocket()
	if endsSession {
		c.endUnresumableSession()
	}
	for _, k := range calls {
		k.done <- callOutcome{err: errDisconnected}
	}
}

// recordOutage records when the outage began, given the calls that this connection has left unanswered. The caller must
// hold Conn.mu.
func (z *zkTransport) recordOutage(unanswered map[int32]*call) {
	// A connection on which every request has failed did not end the previous outage.
	c := z.c
	hasAnswered := !z.lastReply.Load().Time.IsZero()
	if c.outageStart != 0 && len(unanswered) > 0 && !hasAnswered {
		return
	}

	// A silent server is noticed late, so the outage began with the oldest of the requests.
	c.outageStart = MonotonicNow()
	for _, k := range unanswered {
		c.outageStart = min(c.outageStart, k.sentAt)
	}
}

func (z *zkTransport) closeSocket() {
	z.mu.Lock()
	defer z.mu.Unlock()
	if !z.closed {
		for _, t := range z.tails {
			close(t.ended)
		}
	}
	z.closed = true

	if z.pingTimer != nil {
		z.pingTimer.Stop()
	}
	if z.socket != nil {
		_ = z.socket.Close() // nothing is left to send
	}
}

// Close closes the connection. It is called by go-zookeeper.
func (z *zkTransport) Close() error {
	z.disconnect()
	return nil
}

// zkTransport sets the deadlines of its socket itself.

// SetDeadline does nothing.
func (z *zkTransport) SetDeadline(time.Time) error { return nil }

// SetReadDeadline does nothing.
func (z *zkTransport) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline does nothing.
func (z *zkTransport) SetWriteDeadline(time.Time) error { return nil }

// LocalAddr returns no address.
func (z *zkTransport) LocalAddr() net.Addr { return nil }

// RemoteAddr returns no address.
func (z *zkTransport) RemoteAddr() net.Addr { return nil }
