package pipe

import (
	"context"
	"os"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func newPipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() { r.Close(); w.Close() })
	return r, w
}

func TestClosedReaderIsDetectedWithoutWriting(t *testing.T) {
	r, w := newPipe(t)
	assert.False(t, ReaderIsGone(w), "ReaderIsGone while the reader is open")
	r.Close()
	assert.True(t, ReaderIsGone(w), "ReaderIsGone after closing the reader")
	_, err := w.WriteString("x")
	assert.True(t, IsBroken(err), "IsBroken(%v)", err)
}

func TestWaitingForPipeToDrainBlocksWhileBytesAreUnread(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not report the number of unread bytes to a writer")
	}

	r, w := newPipe(t)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()

	w.WriteString("x")
	assert.ErrorIs(t, AwaitDrained(cancelled, w), context.Canceled, "AwaitDrained with an unread byte")

	r.Read(make([]byte, 1))
	assert.NoError(t, AwaitDrained(cancelled, w), "AwaitDrained on an empty pipe")
}
