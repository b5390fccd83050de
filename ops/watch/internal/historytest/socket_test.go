package historytest

import (
	"encoding/binary"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// socket is the follower's end of a simulated connection. It implements net.Conn. Unlike with net.Pipe, writing never
// blocks.
type socket struct {
	activity chan struct{} // gets a token when the follower writes or closes
	readable chan struct{} // gets a token when Read should look again

	mu       sync.Mutex
	sent     []byte
	received []byte
	readErr  error // returned once received is empty
	deadline time.Time
}

func newSocket(activity chan struct{}) *socket {
	return &socket{activity: activity, readable: make(chan struct{}, 1)}
}

// update calls f under the lock, and wakes the reader.
func (s *socket) update(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	await.Notify(s.readable)
}

// deliver passes data to the follower.
func (s *socket) deliver(data []byte) { s.update(func() { s.received = append(s.received, data...) }) }

// hangUp closes the server's end.
func (s *socket) hangUp() { s.update(func() { s.readErr = io.EOF }) }

func (s *socket) isClosed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.readErr != nil
}

// takeRequest removes and returns the next frame or four-letter word that the follower has sent, or nil.
func (s *socket) takeRequest() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.sent) < 4 {
		return nil
	}

	size := 4
	if !isWord(s.sent) {
		size += int(binary.BigEndian.Uint32(s.sent))
	}
	if len(s.sent) < size {
		return nil
	}

	request := s.sent[:size]
	s.sent = s.sent[size:]
	return request
}

// isWord reports whether a request is a four-letter word. No frame is long enough to begin with a letter.
func isWord(request []byte) bool { return request[0] != 0 }

func (s *socket) Read(b []byte) (int, error) {
	for {
		n, deadline, err := s.tryRead(b)
		if n > 0 || err != nil {
			return n, err
		}

		var timeout <-chan time.Time
		if !deadline.IsZero() {
			timeout = time.After(time.Until(deadline))
		}
		select {
		case <-s.readable:
		case <-timeout:
		}
	}
}

func (s *socket) tryRead(b []byte) (n int, deadline time.Time, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch {
	case !s.deadline.IsZero() && !time.Now().Before(s.deadline):
		err = os.ErrDeadlineExceeded
	case len(s.received) == 0:
		err = s.readErr
	default:
		n = copy(b, s.received)
		s.received = s.received[n:]
	}
	return n, s.deadline, err
}

func (s *socket) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sent = append(s.sent, b...)
	await.Notify(s.activity)
	return len(b), nil
}

func (s *socket) Close() error {
	s.update(func() { s.received, s.readErr = nil, net.ErrClosed })
	await.Notify(s.activity)
	return nil
}

func (s *socket) SetReadDeadline(t time.Time) error {
	s.update(func() { s.deadline = t })
	return nil
}

var loopback = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}

func (s *socket) SetDeadline(t time.Time) error    { return s.SetReadDeadline(t) }
func (s *socket) SetWriteDeadline(time.Time) error { return nil }
func (s *socket) LocalAddr() net.Addr              { return loopback }
func (s *socket) RemoteAddr() net.Addr             { return loopback }
