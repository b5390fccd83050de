// Package delayproxy is a TCP proxy that adds latency, for tests and benchmarks.
package delayproxy

import (
	"bytes"
	"net"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// Start starts a proxy for the server at addr and returns its loopback address. It accepts connections at
// once, and delays the data in each direction by delay.
func Start(addr string, delay time.Duration) (proxyAddr string, stop func(), err error) {
	l, err := testport.ListenUntilExit()
	if err != nil {
		return "", nil, err
	}

	d := &delayProxy{delay: delay, conns: make(map[net.Conn]bool)}
	d.wg.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", addr)
			if err != nil {
				_ = client.Close()
				continue
			}
			d.wg.Go(func() { d.forward(server, client) })
			d.wg.Go(func() { d.forward(client, server) })
		}
	})

	return l.Addr().String(), func() {
		_ = l.Close()
		d.close()
		d.wg.Wait()
	}, nil
}

type delayProxy struct {
	delay time.Duration
	wg    sync.WaitGroup

	mu    sync.Mutex
	conns map[net.Conn]bool // open connections; nil after close
}

// delayedChunk is the data from one read, which is empty at EOF.
type delayedChunk struct {
	bytes []byte
	due   time.Time
}

// forward copies one direction of a connection, delaying both data and EOF.
func (d *delayProxy) forward(to, from net.Conn) {
	if !d.add(from) {
		_ = to.Close()
		return
	}

	inFlight := make(chan delayedChunk, 1<<10)
	d.wg.Go(func() {
		for p := range inFlight {
			time.Sleep(time.Until(p.due))
			if len(p.bytes) > 0 {
				_, _ = to.Write(p.bytes) // the opposite direction detects a closed connection
			}
		}
		_ = to.Close()
	})

	b := make([]byte, 64<<10)
	for {
		n, err := from.Read(b)
		inFlight <- delayedChunk{bytes.Clone(b[:n]), time.Now().Add(d.delay)}
		if err != nil {
			close(inFlight)
			return
		}
	}
}

func (d *delayProxy) add(c net.Conn) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.conns == nil {
		_ = c.Close()
		return false
	}
	d.conns[c] = true
	return true
}

func (d *delayProxy) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for c := range d.conns {
		_ = c.Close()
	}
	d.conns = nil
}
