package relay

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func connectedPair(t *testing.T) (a, b net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if a, err = net.Dial("tcp", l.Addr().String()); err == nil {
		b, err = l.Accept()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = a.Close(), b.Close() })
	return a, b
}

func TestStreamCarriesMoreThanItsSocketHolds(t *testing.T) {
	a, b := connectedPair(t)
	sent := make([]byte, 16<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	written := make(chan error, 1)
	go func() {
		_, err := streamOf(a).Write(sent)
		written <- errors.Join(err, a.Close())
	}()
	got, err := io.ReadAll(streamOf(b))
	if err := errors.Join(err, <-written); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("%d of %d bytes, equal: %t: %v", len(got), len(sent), bytes.Equal(got, sent), err)
	}
}

func TestStreamFailsWhenEitherEndIsClosed(t *testing.T) {
	testkind.Unix(t, "a write that fails halfway")
	a, b := connectedPair(t)
	read := make(chan error, 1)
	go func() {
		_, err := streamOf(a).Read(make([]byte, 1))
		read <- err
	}()
	_ = a.Close()
	if err := <-read; !errors.Is(err, net.ErrClosed) {
		t.Errorf("read of a closed connection: %v", err)
	}
	if n, err := streamOf(b).Write(make([]byte, 16<<20)); err == nil || n < 0 || n == 16<<20 {
		t.Errorf("write to a peer that has left: %d bytes, %v", n, err)
	}
}
