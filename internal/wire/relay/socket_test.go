package relay

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

func connectedPair(t *testing.T) (a, b net.Conn) {
	t.Helper()
	l := testport.Listen(t)
	defer l.Close()
	a = must.Get(net.Dial("tcp", l.Addr().String()))(t)
	b = must.Get(l.Accept())(t)
	t.Cleanup(func() { _, _ = a.Close(), b.Close() })
	return a, b
}

func TestDataLargerThanSocketBufferIsTransferredCompletely(t *testing.T) {
	a, b := connectedPair(t)
	sent := make([]byte, 16<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	written := make(chan error, 1)
	go func() {
		_, err := streamOf(a).Write(sent)
		written <- errors.Join(err, a.Close())
	}()
	got, err := io.ReadAll(streamOf(b))
	require.NoError(t, errors.Join(err, <-written))
	assert.True(t, bytes.Equal(got, sent), "the %d bytes received must equal the %d bytes sent", len(got), len(sent))
}

func TestReadAndWriteFailOnClosedConnection(t *testing.T) {
	testkind.Unix(t, "a write that fails halfway")
	a, b := connectedPair(t)

	read := make(chan error, 1)
	go func() {
		_, err := streamOf(a).Read(make([]byte, 1))
		read <- err
	}()
	_ = a.Close()
	assert.ErrorIs(t, <-read, net.ErrClosed, "Read from a closed connection")

	n, err := streamOf(b).Write(make([]byte, 16<<20))
	assert.Error(t, err, "Write to a closed peer")
	assert.GreaterOrEqual(t, n, 0, "Write to a closed peer: bytes written")
	assert.NotEqual(t, 16<<20, n, "Write to a closed peer: bytes written")
}
