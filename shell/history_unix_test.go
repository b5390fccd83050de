//go:build linux || darwin

package shell

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

// Users may link the history file to a special file such as /dev/null, for which this test substitutes a named pipe.
// The shell must neither change the pipe's permissions nor block on it.
func TestHistoryDoesNotChmodOrBlockOnNamedPipe(t *testing.T) {
	dir := t.TempDir()
	device, file := filepath.Join(dir, "device"), filepath.Join(dir, "history")
	require.NoError(t, syscall.Mkfifo(device, 0o666))
	require.NoError(t, os.Chmod(device, 0o666)) // override the umask
	require.NoError(t, os.Symlink(device, file))
	reader, err := os.OpenFile(device, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	require.NoError(t, err)
	defer reader.Close()

	h := openHistory(file, nil)
	h.add("x")

	assert.Equal(t, os.FileMode(0o666), must.Get(os.Stat(file))(t).Mode().Perm(), "permissions of the pipe")
	assert.Equal(t, []string{"x"}, h.lines, "history in memory")
}

// If the history file is a symlink, the shell must use the link's target. Truncating a long history must not replace
// the symlink with a regular file.
func TestHistoryFileIsReadAndWrittenThroughSymlinks(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "dotfiles"), 0o700))
	file, link, target := filepath.Join(dir, "history"), filepath.Join(dir, "link"), filepath.Join(dir, "dotfiles", "history")
	for from, to := range map[string]string{file: "link", link: target} {
		require.NoError(t, os.Symlink(to, from))
	}

	fail := func(err error) { assert.NoError(t, err, "accessing the history file") }
	openHistory(file, fail).add("new") // creates the file
	assert.Equal(t, []string{"new"}, openHistory(file, fail).lines, "reloaded history")

	require.NoError(t, os.WriteFile(target, []byte(strings.Repeat("line\n", historySize+10)), 0o600))
	assert.Len(t, openHistory(file, fail).lines, historySize, "truncated history")
	assert.Equal(t, historySize, strings.Count(string(must.Get(os.ReadFile(target))(t)), "\n"), "lines in the truncated file")
	assert.Equal(t, "link", must.Get(os.Readlink(file))(t), "symlink target")
}

// TestHistoryIgnoresFilesOfOtherUsers checks that another user's file or symlink is neither read nor written, and
// that the shell warns once.
func TestHistoryIgnoresFilesOfOtherUsers(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can change the owner of a file")
	}

	dir := t.TempDir()
	ours, theirs, link := filepath.Join(dir, "ours"), filepath.Join(dir, "theirs"), filepath.Join(dir, "link")
	for _, file := range []string{ours, theirs} {
		require.NoError(t, os.WriteFile(file, []byte("old\n"), 0o644))
	}
	require.NoError(t, os.Symlink(ours, link))

	for _, file := range []string{theirs, link} {
		require.NoError(t, os.Lchown(file, 12345, 12345))
		warnings := 0
		h := openHistory(file, func(error) { warnings++ })
		h.add("new")
		h.add("newer")
		assert.Equal(t, []string{"new", "newer"}, h.lines, "history in memory for %s", file)
		assert.Equal(t, 1, warnings, "warnings about %s", file)
	}

	for _, file := range []string{ours, theirs} {
		assert.Equal(t, "old\n", string(must.Get(os.ReadFile(file))(t)), "contents of %s", file)
		assert.Equal(t, os.FileMode(0o644), must.Get(os.Stat(file))(t).Mode().Perm(), "permissions of %s", file)
	}
}

func TestExistingHistoryFileIsMadePrivate(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	require.NoError(t, os.Chmod(file, 0o644))
	openHistory(file, nil).add("ls")
	assert.Equal(t, os.FileMode(0o600), must.Get(os.Stat(file))(t).Mode().Perm(), "permissions of the history file")
}
