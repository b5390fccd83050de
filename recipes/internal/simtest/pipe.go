package simtest

import (
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

// packet is data on its way, or the end of the stream.
type packet struct {
	data    []byte // nil is the end
	arrival time.Time
	urgent  bool // a write, or a reply on which a write may rest: see [World.AwaitQuiet]
}

// pipe is one direction of a connection. Writing never blocks.
type pipe struct {
	link *link
	lag  time.Duration // after the end of a stall, so that no two pipes continue at the same moment

	mu       sync.Mutex
	packets  []packet
	ended    bool // the end is among the packets
	closed   bool // by the reader
	deadline time.Time
	changed  chan struct{}
}

func newPipe(l *link) *pipe {
	return &pipe{link: l, lag: l.latency(), changed: make(chan struct{}, 1)}
}

// change calls f under the lock, and wakes the reader.
func (p *pipe) change(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	select {
	case p.changed <- struct{}{}:
	default:
	}
}

// send adds a packet after all others. Nothing arrives after the end.
func (p *pipe) send(data []byte, urgent bool) {
	latency := p.link.latency()
	p.change(func() {
		if p.ended || p.closed {
			return
		}
		arrival := time.Now().Add(latency)
		if n := len(p.packets); n > 0 && !arrival.After(p.packets[n-1].arrival) {
			arrival = p.packets[n-1].arrival.Add(latency / 100)
		}
		p.packets = append(p.packets, packet{slices.Clone(data), arrival, urgent})
		p.ended = data == nil
	})
}

func (p *pipe) end() { p.send(nil, false) }

func (p *pipe) carriesUrgent() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.packets, func(k packet) bool { return k.urgent })
}

// postpone lets no packet arrive before until. They keep their order, and arrive at different moments.
func (p *pipe) postpone(until time.Time) {
	for i := range p.packets {
		if until = until.Add(p.lag); p.packets[i].arrival.Before(until) {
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

// poll reads what has arrived. If that is nothing, it returns when to try again; zero is after the next change.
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
	if first.data = first.data[n:]; len(first.data) == 0 {
		p.packets = p.packets[1:]
	}
	return n, retry, nil
}

// socket is one end of a connection.
type socket struct {
	in, out *pipe
	onFrame func(frame []byte) // sends a frame, or loses it

	mu      sync.Mutex
	partial []byte // the start of a frame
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
	s.in.change(func() { s.in.closed, s.in.packets = true, nil })
	s.out.end()
	return nil
}

func (s *socket) SetReadDeadline(t time.Time) error {
	s.in.change(func() { s.in.deadline = t })
	return nil
}

func (s *socket) SetDeadline(t time.Time) error    { return s.SetReadDeadline(t) }
func (s *socket) SetWriteDeadline(time.Time) error { return nil }
func (s *socket) LocalAddr() net.Addr              { return loopback }
func (s *socket) RemoteAddr() net.Addr             { return loopback }

// listener passes the server its ends of new connections.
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
