package consensus

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/socket"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// TestHandshakeBetweenServersFailsIfSharedSecretsDiffer checks that both sides fail the handshake, and that repeated
// attempts produce only one log line.
func TestHandshakeBetweenServersFailsIfSharedSecretsDiffer(t *testing.T) {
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

	l := testport.Listen(t)
	defer l.Close()
	refusals := socket.Refusals{OnMessage: func(line string) {
		mu.Lock()
		defer mu.Unlock()
		log = append(log, line)
	}}

	for range 3 {
		dialled := make(chan error)
		go func() {
			nc, err := net.Dial("tcp", l.Addr().String())
			if err == nil {
				_, err = dialHandshake(nc, []byte("theirs"), identity{id: 2}, 1)
				_ = nc.Close() // a real node also closes the connection after a failed handshake
			}
			dialled <- err
		}()

		nc := must.Get(l.Accept())(t)
		in := must.Get(acceptHandshake(nc, 1))(t)
		err := in.finishHandshake([]byte("ours"), identity{id: 1}, verdictAccepted)
		require.Error(t, err, "accept a peer with the wrong secret")
		refusals.Log(nc.RemoteAddr(), err)
		_ = nc.Close()
		assert.ErrorIs(t, <-dialled, errRejected, "dial with the wrong secret") // this error makes the dialer back off
	}

	assert.Equal(t, 1, count("refused"), "number of rejections in the log %q", log)
}

// cannedConn is a connection that returns prepared input and discards output.
type cannedConn struct {
	net.Conn
	io.Reader
}

func (c cannedConn) Read(b []byte) (int, error)  { return c.Reader.Read(b) }
func (c cannedConn) Write(b []byte) (int, error) { return len(b), nil }
func (c cannedConn) SetDeadline(time.Time) error { return nil }
func (c cannedConn) Close() error                { return nil }

// FuzzHandshake checks that no input passes the handshake without the shared secret.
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
		nc := cannedConn{Reader: bytes.NewReader(b)}
		if in, err := acceptHandshake(nc, 1); err == nil {
			assert.NotZero(t, in.id, "acceptHandshake(%x): id", b)
			assert.NotEqual(t, uint64(1), in.id, "acceptHandshake(%x): id", b)
			assert.LessOrEqual(t, len(in.addr), maxAddrLen, "acceptHandshake(%x)", b)
			assert.Error(t, in.finishHandshake([]byte("secret"), identity{id: 1}, verdictAccepted), "finishHandshake with the input %x", b)
		}

		nc = cannedConn{Reader: bytes.NewReader(b)}
		_, err := dialHandshake(nc, []byte("secret"), identity{id: 1}, 2)
		assert.Error(t, err, "dialHandshake with the reply %x", b)

		_, err = readFrame(bytes.NewReader(b), nil)
		if err == nil {
			assert.GreaterOrEqual(t, len(b), 4, "length of the input %x that readFrame accepted", b)
		}
	})
}

func TestOversizedPeerFrameIsRejectedBeforeItsBodyArrives(t *testing.T) {
	_, err := readFrame(bytes.NewReader(binary.BigEndian.AppendUint32(nil, maxFrame+1)), nil)
	assert.ErrorIs(t, err, errFrameTooLarge, "read a frame that exceeds the limit")
}
