package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func assertContent(t *testing.T, name, want string) {
	t.Helper()
	got, err := os.ReadFile(name)
	require.NoError(t, err, "content of %s", name)
	assert.Equal(t, want, string(got), "content of %s", name)
}

func TestFailedWriteKeepsOldContentAndRemovesTemporaryFile(t *testing.T) {
	for _, replace := range []func(string, func(*os.File) error) error{Replace, ReplaceSingleWriter} {
		dir := t.TempDir()
		name := filepath.Join(dir, "file")
		require.NoError(t, Write(name, []byte("old")))

		full := errors.New("disk full")
		err := replace(name, func(f *os.File) error {
			f.WriteString("half")
			assertContent(t, name, "old")
			return full
		})

		assert.Same(t, full, err, "error of the failed write")
		assertContent(t, name, "old")
		left, _ := os.ReadDir(dir)
		assert.Len(t, left, 1, "files after a failed write")
	}
}

// Write must set the target's mode to 0600. WriteNoFollow must replace the symlink itself and leave the target
// unchanged.
func TestWritingToSymlinkReplacesItsTarget(t *testing.T) {
	testkind.Unix(t, "file modes and a symbolic link")
	target := filepath.Join(t.TempDir(), strings.Repeat("n", 255))
	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, errors.Join(os.WriteFile(target, nil, 0o644), os.Symlink(target, link)))

	require.NoError(t, Write(link, []byte("new")))
	assertContent(t, target, "new")
	info, _ := os.Stat(target)
	assert.Equal(t, os.FileMode(0o600), info.Mode().Perm(), "permissions of the target")

	require.NoError(t, WriteNoFollow(link, []byte("own")))
	assertContent(t, target, "new")
	assertContent(t, link, "own")
}
