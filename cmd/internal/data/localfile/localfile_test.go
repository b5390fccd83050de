package localfile

import (
	"errors"
	"io/fs"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTemporaryFileIsGoneAfterClose(t *testing.T) {
	f, err := CreateTemp()
	require.NoError(t, err)
	_, writeErr := f.WriteString("secret")
	_, readErr := f.ReadAt(make([]byte, 6), 0)
	require.NoError(t, errors.Join(writeErr, readErr, f.Close()))
	if _, err := os.Stat(f.Name()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("stat %s: got %v, want ErrNotExist", f.Name(), err)
	}
}
