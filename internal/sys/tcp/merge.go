package tcp

import (
	"errors"
	"net"
	"sync"
)

// Merge returns a listener that accepts the connections of both listeners, and has the address of the first.
// Closing it closes both.
func Merge(first, second net.Listener) net.Listener {
	closed := make(chan struct{})
	m := &merged{Listener: first, results: make(chan accepted), closed: closed}
	m.closeOnce = sync.OnceValue(func() error {
		close(closed)
		return errors.Join(first.Close(), second.Close())
	})
	go m.forward(first)
	go m.forward(second)
	return m
}

type merged struct {
	net.Listener

	results   chan accepted
	closed    <-chan struct{}
	closeOnce func() error
}

type accepted struct {
	conn net.Conn
	err  error
}

// forward passes the results of l.Accept on until m is closed.
func (m *merged) forward(l net.Listener) {
	for {
		conn, err := l.Accept()
		select {
		case m.results <- accepted{conn, err}:
		case <-m.closed:
			if err == nil {
				_ = conn.Close() // nothing was written
			}
			return
		}
	}
}

func (m *merged) Accept() (net.Conn, error) {
	select {
	case r := <-m.results:
		return r.conn, r.err
	case <-m.closed:
		return nil, net.ErrClosed
	}
}

func (m *merged) Close() error { return m.closeOnce() }
