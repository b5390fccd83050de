//go:build linux || darwin

package localfile

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWriteToNamedPipeStopsOnCancel(t *testing.T) {
	name, signalled := filepath.Join(t.TempDir(), "pipe"), errors.New("signalled")
	require.NoError(t, syscall.Mkfifo(name, 0o600))
	write := func(ctx context.Context) error {
		_, err := ReplaceBackup(ctx, name, func(f *os.File) (bool, error) {
			_, err := f.Write(make([]byte, 4<<20))
			return true, err
		})
		return err
	}

	ctx, end := context.WithCancelCause(t.Context())
	end(signalled)
	assert.ErrorIs(t, write(ctx), signalled, "write without a reader")

	reader, err := os.OpenFile(name, os.O_RDWR, 0) // with O_RDWR, opening the pipe does not block until there is a writer
	require.NoError(t, err)
	defer reader.Close()

	ctx, end = context.WithCancelCause(t.Context())
	go func() {
		_, _ = reader.Read(make([]byte, 1))
		end(signalled)
	}()
	assert.ErrorIs(t, write(ctx), signalled, "write with a reader that has stopped")
}
