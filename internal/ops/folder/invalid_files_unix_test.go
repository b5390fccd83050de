//go:build unix

package folder_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops"
)

func TestReadRejectsFilesThatCannotBeZnodes(t *testing.T) {
	for want, create := range map[string]func(dir string) error{
		"sub/link: symbolic links are not supported: replace the link with a copy of the file": func(dir string) error {
			return os.Symlink("../a", filepath.Join(dir, "sub", "link"))
		},
		"dirlink: symbolic links are not supported: replace the link with a copy of the file": func(dir string) error { return os.Symlink("/", filepath.Join(dir, "dirlink")) },
		"sub/.value: not a regular file":        func(dir string) error { return os.Symlink("../a", filepath.Join(dir, "sub", ".value")) },
		"fifo: not a regular file or directory": func(dir string) error { return syscall.Mkfifo(filepath.Join(dir, "fifo"), 0o600) },
		`100%: invalid znode name: "%" in a file name must be escaped as "%25"`: func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "100%"), nil, 0o600)
		},
		"b\n: invalid znode name: bad path: contains the character U+000A, which ZooKeeper does not allow": func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "b\n"), nil, 0o600)
		},
		"caf\xe9: invalid znode name: bad path: invalid UTF-8": func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "caf\xe9"), nil, 0o600)
		},
		"a: this name and %61 map to the same znode": func(dir string) error { return os.WriteFile(filepath.Join(dir, "%61"), nil, 0o600) },
		"big: value is too large: it has 1048577 bytes, and the request limit is 1048575": func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "big"), make([]byte, ops.MaxRequest+2), 0o600)
		},
	} {
		dir := t.TempDir()
		write(t, filepath.Join(dir, "a"), "")
		write(t, filepath.Join(dir, "sub", "b"), "")
		require.NoError(t, create(dir))
		_, _, err := read(t, dir)
		assert.EqualError(t, err, want, "error from reading a directory with an invalid file")
	}
}
