//go:build linux || darwin

package input

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestOpenWaitsForFIFOWriterUntilCancelled(t *testing.T) {
	name, signalled := filepath.Join(t.TempDir(), "pipe"), errors.New("signalled")
	require.NoError(t, syscall.Mkfifo(name, 0o600))
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(name, []byte("text"), 0o600) }()
	pipe := must.Get(Open(t.Context(), name))(t)
	text, err := io.ReadAll(Reader(t.Context(), pipe))
	require.NoError(t, errors.Join(err, pipe.Close(), <-written), "read from the FIFO")
	assert.Equal(t, "text", string(text), "read from the FIFO")

	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(signalled)
	_, err = Open(ctx, name)
	assert.ErrorIs(t, err, signalled, "cancelled Open without a writer")
	assert.NoError(t, os.WriteFile(name, nil, 0o600)) // unblocks the goroutine that is still opening the FIFO
}
