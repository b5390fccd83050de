package consensus

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/server/socket"
)

// TestPeerWithAnotherSecret: a peer with another secret is refused. Neither side retries at once, and there is one
// line in the log.
func TestPeerWithAnotherSecret(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var log []string
	count := func(part string) (n int) {
		mu.Lock()
		defer mu.Unlock()
		for _, line := range log {
			if strings.Contains(line, part) {
				n++
			}
		}
		return n
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	refusals := socket.Refusals{OnMessage: func(line string) {
		mu.Lock()
		defer mu.Unlock()
		log = append(log, line)
	}}
	for range 3 {
		dialled := make(chan error)
		go func() { // ends with the handshake, and is waited for
			nc, err := net.Dial("tcp", l.Addr().String())
			if err == nil {
				_, err = dialHandshake(nc, []byte("theirs"), identity{id: 2}, 1)
				_ = nc.Close() // as link.dial does
			}
			dialled <- err
		}()
		nc, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		in, err := acceptHandshake(nc, 1)
		if err != nil {
			t.Fatal(err)
		}
		if err = in.finishHandshake([]byte("ours"), identity{id: 1}, verdictAccepted); err == nil {
			t.Fatal("it is admitted")
		}
		refusals.Log(nc.RemoteAddr(), err)
		_ = nc.Close()
		if err := <-dialled; !errors.Is(err, errRejected) { // which is what run waits longer after
			t.Errorf("the side that dials: %v", err)
		}
	}
	if n := count("refused"); n != 1 {
		t.Errorf("%d lines: %q", n, log)
	}
}

// answers is a connection with prepared input. It discards output.
type answers struct {
	net.Conn
	io.Reader
}

func (a answers) Read(b []byte) (int, error)  { return a.Reader.Read(b) }
func (a answers) Write(b []byte) (int, error) { return len(b), nil }
func (a answers) SetDeadline(time.Time) error { return nil }
func (a answers) Close() error                { return nil }

// FuzzHandshake: no input makes a connection a peer without the secret.
func FuzzHandshake(f *testing.F) {
	hello := []byte(handshakeMagic)
	for _, v := range [...]uint64{2, 1, 7, 1} {
		hello = binary.BigEndian.AppendUint64(hello, v)
	}
	hello = append(hello, make([]byte, challengeLen)...)
	whole := append(append(bytes.Clone(hello), 3), "a:1"...)
	f.Add([]byte{})
	f.Add(hello)
	f.Add(whole)
	f.Add(append(bytes.Clone(whole), make([]byte, 200)...))
	f.Add(append(bytes.Clone(hello), 255))
	f.Add([]byte("GET / HTTP/1.1\r\n\r\n" + strings.Repeat("x", 100)))
	f.Fuzz(func(t *testing.T, b []byte) {
		nc := answers{Reader: bytes.NewReader(b)}
		if in, err := acceptHandshake(nc, 1); err == nil {
			if in.id == 0 || in.id == 1 || len(in.addr) > maxAddrLen {
				t.Errorf("%x is heard as server %d at %q", b, in.id, in.addr)
			}
			if in.finishHandshake([]byte("secret"), identity{id: 1}, verdictAccepted) == nil {
				t.Errorf("%x is admitted", b)
			}
		}
		nc = answers{Reader: bytes.NewReader(b)}
		if _, err := dialHandshake(nc, []byte("secret"), identity{id: 1}, 2); err == nil {
			t.Errorf("%x is taken for the answer of a peer", b)
		}
		if _, err := readFrame(bytes.NewReader(b), nil); err == nil && len(b) < 4 {
			t.Errorf("%x is a frame", b)
		}
	})
}
