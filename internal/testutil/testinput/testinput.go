// Package testinput declares the files that only a test's child processes read.
//
// Go reuses a package's result until a file that the test process has opened changes. It does not see what a child
// process reads, so it would report a stale result after an edit of such a file. 'make test-inputs' finds the files
// that a fast test has not declared.
package testinput

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// Files makes the test depend on the named files, and on everything below the named directories.
func Files(t testing.TB, names ...string) {
	t.Helper()

	// Go records each directory that the walk opens, with the sizes and times of its entries.
	for _, name := range names {
		err := filepath.WalkDir(name, func(_ string, _ fs.DirEntry, err error) error { return err })
		require.NoError(t, err, "declare the input %s", name)
	}
}

// Packages makes the test depend on the source of all packages of the module. Call it in a test that runs the go command.
func Packages(t testing.TB) {
	t.Helper()

	list := exec.Command(testkind.Program(t, "go"), "list", "-e", "-find", "-buildvcs=false", "-f", "{{.Root}}\t{{.Dir}}", "github.com/zooctl/zooctl/...")
	out, err := list.Output()
	require.NoError(t, err, "list the packages")

	var root, dir string
	for line := range strings.Lines(string(out)) {
		root, dir, _ = strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		_, err := os.ReadDir(dir)
		require.NoError(t, err, "declare the package in %s", dir)

		// A new package changes the time of a directory above it.
		for dir != root {
			dir = filepath.Dir(dir)
			_, err := os.Stat(dir)
			require.NoError(t, err, "declare the directory %s", dir)
		}
	}

	Files(t, filepath.Join(root, "go.mod"), filepath.Join(root, "go.sum"))
}
