package socket

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/iotest"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// pair returns the two ends of a connection.
func pair(t *testing.T) (a, b net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if a, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	if b, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return a, b
}

func TestReaderReadsWhatWasSentToTheEnd(t *testing.T) {
	testkind.Slow(t)
	a, b := pair(t)
	want := make([]byte, 1<<20) // more than a socket holds
	for i := range want {
		want[i] = byte(i * 7)
	}
	sent := make(chan error, 1)
	go func() { // ends when all is read
		_, err := a.Write(want)
		sent <- errors.Join(err, a.Close())
	}()
	if err := iotest.TestReader(Reader(b), want); err != nil {
		t.Error(err)
	}
	if err := <-sent; err != nil {
		t.Error(err)
	}
}

func TestReaderKeepsDeadlines(t *testing.T) {
	_, b := pair(t)
	if err := b.SetReadDeadline(time.Now().Add(time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if n, err := Reader(b).Read(make([]byte, 1)); n != 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%d bytes, %v", n, err)
	}
}

func TestReaderEndsWithItsConnection(t *testing.T) {
	_, b := pair(t)
	done := make(chan error, 1)
	go func() { // ends with b
		_, err := Reader(b).Read(make([]byte, 1))
		done <- err
	}()
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-done; !errors.Is(err, net.ErrClosed) {
		t.Error(err)
	}
}

func TestTryWriterLeavesWhatDoesNotFit(t *testing.T) {
	a, b := pair(t)
	try := TryWriter(a)
	if try == nil {
		t.Skip("not to be had on this system")
	}
	want := make([]byte, 64<<20) // more than a socket holds
	n, err := try(want)
	if err != nil || n == 0 || n == len(want) {
		t.Fatalf("wrote %d of %d bytes, %v", n, len(want), err)
	}
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	if got, err := io.Copy(io.Discard, b); got != int64(n) || err != nil {
		t.Errorf("%d bytes came, not %d; %v", got, n, err)
	}
}
