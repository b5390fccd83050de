package main

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"sync"
	"syscall"
)

// maxFrame is the maximum frame size in bytes.
const maxFrame = 1 << 20

// proxy records every frame between one client and the servers. It assigns connections to servers
// round-robin.
type proxy struct {
	listener net.Listener
	servers  []string
	wg       sync.WaitGroup

	mu        sync.Mutex
	openConns []net.Conn
	connCount int
	recorded  []byte
}

func startProxy(servers []string) (*proxy, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &proxy{listener: l, servers: servers}
	p.wg.Go(p.accept) // returns when the listener is closed
	return p, nil
}

func (p *proxy) addr() string { return p.listener.Addr().String() }

func (p *proxy) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}

		p.mu.Lock()
		n := p.connCount
		p.connCount++
		p.mu.Unlock()
		server, err := net.Dial("tcp", p.servers[n%len(p.servers)])
		if err != nil {
			_ = client.Close() // the client will retry
			continue
		}

		p.mu.Lock()
		p.openConns = append(p.openConns, client, server)
		p.mu.Unlock()
		p.wg.Go(func() { p.forward(n, '>', server, client) })
		p.wg.Go(func() { p.forward(n, '<', client, server) })
	}
}

// forward records and forwards frames in one direction until either side closes.
func (p *proxy) forward(conn int, direction byte, to, from net.Conn) {
	defer func() { _, _ = to.Close(), from.Close() }()
	for {
		frame, err := readFrame(from)
		if err != nil {
			return
		}
		p.mu.Lock()
		p.recorded = append(fmt.Appendf(p.recorded, "%d %c %s", conn, direction, hex.EncodeToString(frame[4:])), '\n')
		p.mu.Unlock()
		if _, err := to.Write(frame); err != nil {
			return
		}
	}
}

// readFrame reads a frame and returns it with its length prefix.
func readFrame(r io.Reader) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if n > maxFrame {
		return nil, errors.New("frame exceeds the maximum size")
	}
	frame := append(head[:], make([]byte, n)...)
	_, err := io.ReadFull(r, frame[4:])
	return frame, err
}

// dropConnections closes all open connections, so that the client resumes its session on the next server.
func (p *proxy) dropConnections() {
	p.mu.Lock()
	open := p.openConns
	p.openConns = nil
	p.mu.Unlock()
	for _, nc := range open {
		_ = nc.Close() // it may already be closed
	}
}

// dropOnOutput drops all connections whenever cmd writes to its stdout. This lets a client in another process
// ask to be disconnected.
func (p *proxy) dropOnOutput(cmd *exec.Cmd) { cmd.Stdout = dropOnWrite{p} }

type dropOnWrite struct{ p *proxy }

func (w dropOnWrite) Write(b []byte) (int, error) {
	w.p.dropConnections()
	return len(b), nil
}

// close shuts the proxy down and waits for its goroutines.
func (p *proxy) close() error {
	err := p.listener.Close()
	p.dropConnections()
	p.wg.Wait()
	if errors.Is(err, syscall.EINVAL) {
		return nil // closed already
	}
	return err
}

func (p *proxy) recordedFrames() []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.recorded
}
