package socket

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// pair returns the two ends of a connection.
func pair(t *testing.T) (a, b net.Conn) {
	t.Helper()
	l := testport.Listen(t)
	defer l.Close()
	a = must.Get(net.Dial("tcp", l.Addr().String()))(t)
	t.Cleanup(func() { _ = a.Close() })
	b = must.Get(l.Accept())(t)
	t.Cleanup(func() { _ = b.Close() })
	return a, b
}

func TestSocketReaderReadsUntilEOF(t *testing.T) {
	testkind.Slow(t)

	a, b := pair(t)
	want := make([]byte, 1<<20) // larger than the socket buffer
	for i := range want {
		want[i] = byte(i * 7)
	}

	sent := make(chan error, 1)
	go func() {
		_, err := a.Write(want)
		sent <- errors.Join(err, a.Close())
	}()
	assert.NoError(t, iotest.TestReader(Reader(b), want))
	assert.NoError(t, <-sent)
}

func TestSocketReadFailsAfterDeadline(t *testing.T) {
	_, b := pair(t)
	require.NoError(t, b.SetReadDeadline(time.Now().Add(time.Millisecond)))
	n, err := Reader(b).Read(make([]byte, 1))
	assert.Zero(t, n, "Read past the deadline")
	assert.ErrorIs(t, err, os.ErrDeadlineExceeded, "Read past the deadline")
}

func TestCloseInterruptsReader(t *testing.T) {
	_, b := pair(t)
	done := make(chan error, 1)
	go func() {
		_, err := Reader(b).Read(make([]byte, 1))
		done <- err
	}()
	require.NoError(t, b.Close())
	assert.ErrorIs(t, <-done, net.ErrClosed, "Read on a closed connection")
}

func TestNonBlockingWriteStopsWhenSocketBufferIsFull(t *testing.T) {
	a, b := pair(t)
	try := TryWriter(a)
	if try == nil {
		t.Skip("non-blocking writes are not supported on this system")
	}

	want := make([]byte, 64<<20) // larger than the socket buffer
	n, err := try(want)
	require.NoError(t, err, "non-blocking write of %d bytes", len(want))
	require.NotZero(t, n, "non-blocking write of %d bytes", len(want))
	require.NotEqual(t, len(want), n, "non-blocking write of %d bytes", len(want))

	require.NoError(t, a.Close())
	got, err := io.Copy(io.Discard, b)
	assert.Equal(t, int64(n), got, "bytes received")
	assert.NoError(t, err, "bytes received")
}
