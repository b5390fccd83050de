package server

import (
	"net"
	"sync"

	"github.com/zooctl/zooctl/internal/server/socket"
)

// maxIdleBufferSize is the largest buffer that an idle outbox keeps, in bytes.
const maxIdleBufferSize = 64 << 10

// outbox is the send buffer of one connection. Appending to it never blocks. If the socket cannot accept all
// the data immediately, a goroutine is started on demand to send the rest.
type outbox struct {
	nc       net.Conn
	tryWrite func([]byte) (int, error) // writes without blocking; nil if the platform has no such call

	mu            sync.Mutex
	drained       sync.Cond // signalled when a buffer has been sent or the outbox closes
	buf           []byte    // data queued behind the write in progress
	bytesInFlight int       // bytes that flush or drain is sending
	busy          bool      // flush or drain is running
	spare         []byte    // empty buffer that replaces buf during the next write
	closed        bool
	closeWhenSent bool           // close once everything is sent
	wg            sync.WaitGroup // the drain goroutine
}

func newOutbox(nc net.Conn) *outbox {
	o := &outbox{nc: nc, tryWrite: socket.TryWriter(nc)}
	o.drained.L = &o.mu
	return o
}

// lock locks the outbox and returns its buffer. The caller appends to the buffer and passes the result to
// unlock.
func (o *outbox) lock() []byte {
	o.mu.Lock()
	return o.buf
}

func (o *outbox) unlock(b []byte) {
	if !o.closed {
		o.buf = b
	}
	o.mu.Unlock()
}

// flush sends the buffer without blocking. If direct is set, it first writes as much as the socket accepts
// immediately. A background goroutine sends any remainder.
func (o *outbox) flush(direct bool) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.busy || o.closed || len(o.buf) == 0 {
		o.closeIfDrained()
		return
	}

	o.busy = true
	if !direct || o.tryWrite == nil {
		o.drain(nil)
		return
	}

	for len(o.buf) > 0 && !o.closed {
		b := o.swap()
		o.mu.Unlock()
		n, err := o.tryWrite(b)
		o.mu.Lock()
		if err != nil {
			o.closeLocked()
			break
		}
		if n < len(b) {
			o.bytesInFlight = len(b) - n
			o.drain(b[n:])
			return
		}
		o.recycle(b)
	}

	o.busy = false
	o.closeIfDrained()
}

// drain starts a goroutine that sends rest and then the buffer, using blocking writes. The goroutine exits
// when everything is sent or the connection closes; see [outbox.wait]. The caller holds the lock.
func (o *outbox) drain(rest []byte) {
	o.wg.Go(func() {
		for {
			if len(rest) > 0 {
				if _, err := o.nc.Write(rest); err != nil {
					o.close()
				}
			}

			o.mu.Lock()
			if rest != nil {
				o.recycle(rest)
			}
			if o.closed || len(o.buf) == 0 {
				o.busy = false
				o.closeIfDrained()
				o.mu.Unlock()
				return
			}
			rest = o.swap()
			o.mu.Unlock()
		}
	})
}

// swap returns the filled buffer for sending and replaces it with the spare. The caller holds the lock.
func (o *outbox) swap() []byte {
	b := o.buf
	o.buf, o.spare = o.spare[:0], nil
	o.bytesInFlight = len(b)
	return b
}

// recycle marks b as sent and keeps it for reuse unless it is too large. The caller holds the lock.
func (o *outbox) recycle(b []byte) {
	o.bytesInFlight = 0
	if cap(b) <= maxIdleBufferSize {
		o.spare = b[:0]
	}
	o.drained.Broadcast()
}

// closeIfDrained completes a graceful close once everything has been sent. The caller holds the lock.
func (o *outbox) closeIfDrained() {
	if o.closeWhenSent && !o.busy && len(o.buf) == 0 {
		o.closeLocked()
	}
}

func (o *outbox) closeLocked() {
	if o.closed {
		return
	}
	o.closed = true
	o.buf, o.spare = nil, nil
	_ = o.nc.Close()
	o.drained.Broadcast()
}

// close closes the connection at once. Unsent bytes are lost.
func (o *outbox) close() {
	o.mu.Lock()
	o.closeLocked()
	o.mu.Unlock()
}

// closeGracefully requests a graceful close, which happens once the buffered data has been sent.
func (o *outbox) closeGracefully() {
	o.mu.Lock()
	o.closeWhenSent = true
	o.mu.Unlock()
}

// finish flushes the outbox and waits for a graceful close to complete.
func (o *outbox) finish() {
	o.flush(true)
	o.mu.Lock()
	defer o.mu.Unlock()
	for !o.closed {
		o.drained.Wait()
	}
}

// isClosing reports whether a graceful close has been requested.
func (o *outbox) isClosing() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.closeWhenSent
}

// unsentBytes returns the number of bytes that the socket has not taken yet.
func (o *outbox) unsentBytes() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.buf) + o.bytesInFlight
}

// waitBelow waits until fewer than n bytes are unsent, and reports whether the connection is still open.
func (o *outbox) waitBelow(n int) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for len(o.buf)+o.bytesInFlight >= n && !o.closed {
		o.drained.Wait()
	}
	return !o.closed
}

// wait waits for the drain goroutine of a closed outbox to exit.
func (o *outbox) wait() { o.wg.Wait() }
