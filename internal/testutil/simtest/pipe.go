package simtest

import (
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

// packet is data in flight, or the end of the stream.
type packet struct {
	data         []byte // nil means EOF
	arrival      time.Time
	affectsWrite bool // the packet is a write request, or a reply that a write may depend on; see [World.AwaitQuiet]
}

// pipe is one direction of a simulated connection. Writing never blocks.
type pipe struct {
	link        *link
	resumeDelay time.Duration // extra delay after a stall, so that no two pipes resume at the same instant

	mu       sync.Mutex
	packets  []packet
	eofSent  bool // EOF has been queued
	closed   bool // the reader has closed the pipe
	deadline time.Time
	changed  chan struct{}
}

func newPipe(l *link) *pipe {
	delay, _ := l.latency()
	return &pipe{link: l, resumeDelay: delay, changed: make(chan struct{}, 1)}
}

// updateAndWake calls f under the lock, and wakes the reader.
func (p *pipe) updateAndWake(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	select {
	case p.changed <- struct{}{}:
	default:
	}
}

// send queues a packet. Packets sent after EOF are dropped.
func (p *pipe) send(data []byte, affectsWrite bool) {
	latency, gap := p.link.latency()
	p.updateAndWake(func() {
		if p.eofSent || p.closed {
			return
		}
		arrival := time.Now().Add(latency)
		if n := len(p.packets); n > 0 && !arrival.After(p.packets[n-1].arrival) {
			arrival = p.packets[n-1].arrival.Add(gap)
		}
		p.packets = append(p.packets, packet{slices.Clone(data), arrival, affectsWrite})
		p.eofSent = data == nil
	})
}

func (p *pipe) sendEOF() { p.send(nil, false) }

func (p *pipe) hasPacketAffectingWrite() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.packets, func(k packet) bool { return k.affectsWrite })
}

// postpone delays all packets past the given time, preserving their order and keeping their arrival times
// distinct.
func (p *pipe) postpone(until time.Time) {
	for i := range p.packets {
		until = until.Add(p.resumeDelay)
		if p.packets[i].arrival.Before(until) {
			p.packets[i].arrival = until
		}
	}
}

func (p *pipe) Read(b []byte) (int, error) {
	for {
		n, retry, err := p.poll(b)
		if n > 0 || err != nil {
			return n, err
		}

		if retry.IsZero() {
			<-p.changed
			continue
		}
		timer := time.NewTimer(time.Until(retry))
		select {
		case <-timer.C:
		case <-p.changed:
			timer.Stop()
		}
	}
}

// poll reads any data that has arrived. If there is none, it returns the time at which to poll again, or the
// zero time to wait for p.changed.
func (p *pipe) poll(b []byte) (n int, retry time.Time, err error) {
	stallEnd := p.link.stallEnd()
	p.mu.Lock()
	defer p.mu.Unlock()

	now := time.Now()
	switch {
	case p.closed:
		return 0, retry, net.ErrClosed
	case !p.deadline.IsZero() && !now.Before(p.deadline):
		return 0, retry, os.ErrDeadlineExceeded
	case len(p.packets) == 0:
		return 0, p.deadline, nil
	case now.Before(stallEnd):
		p.postpone(stallEnd)
	}

	first := &p.packets[0]
	switch {
	case now.Before(first.arrival) && !p.deadline.IsZero() && p.deadline.Before(first.arrival):
		return 0, p.deadline, nil
	case now.Before(first.arrival):
		return 0, first.arrival, nil
	case first.data == nil:
		return 0, retry, io.EOF
	}

	n = copy(b, first.data)
	first.data = first.data[n:]
	if len(first.data) == 0 {
		p.packets = p.packets[1:]
	}
	return n, retry, nil
}

// socket is one end of a simulated connection. It implements net.Conn.
type socket struct {
	in, out *pipe

	// onFrame is called for each complete protocol frame that is written. It may drop the frame to inject a fault.
	onFrame func(frame []byte)

	mu      sync.Mutex
	partial []byte // written bytes that do not form a complete frame yet
}

var loopback = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}

func (s *socket) Read(b []byte) (int, error) { return s.in.Read(b) }

func (s *socket) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.partial = append(s.partial, b...)
	for len(s.partial) >= 4 && len(s.partial) >= 4+int(int32At(s.partial, 0)) {
		size := 4 + int(int32At(s.partial, 0))
		s.onFrame(s.partial[:size])
		s.partial = s.partial[size:]
	}
	return len(b), nil
}

func (s *socket) Close() error {
	s.in.updateAndWake(func() { s.in.closed, s.in.packets = true, nil })
	s.out.sendEOF()
	return nil
}

func (s *socket) SetReadDeadline(t time.Time) error {
	s.in.updateAndWake(func() { s.in.deadline = t })
	return nil
}

func (s *socket) SetDeadline(t time.Time) error    { return s.SetReadDeadline(t) }
func (s *socket) SetWriteDeadline(time.Time) error { return nil }
func (s *socket) LocalAddr() net.Addr              { return loopback }
func (s *socket) RemoteAddr() net.Addr             { return loopback }

// listener is a net.Listener that accepts simulated connections.
type listener struct {
	sockets chan net.Conn
	closed  chan struct{}
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case s := <-l.sockets:
		return s, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	close(l.closed)
	return nil
}

func (l *listener) Addr() net.Addr { return loopback }
