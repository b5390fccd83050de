package folder_test

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/filetree"
	"github.com/zooctl/zooctl/internal/ops/folder"
)

func iterate(znodes []folder.Znode) func(func(folder.Znode, error) bool) {
	return func(yield func(folder.Znode, error) bool) {
		for _, z := range znodes {
			if !yield(z, nil) {
				return
			}
		}
	}
}

func read(t *testing.T, dir string) (all []folder.Znode, ignored []string, err error) {
	t.Helper()
	f, err := folder.Open(dir)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()

	f.Ignored = func(file string) { ignored = append(ignored, file) }
	for z, err := range f.Znodes() {
		if err != nil {
			return all, ignored, err
		}
		all = append(all, z)
	}
	return all, ignored, nil
}

// names lists znode names that a file system or this package treats specially.
var names = []string{".value", ".git", "%", "%2E", "%25", "a b", "ü", "...", "a.b", "-", "\\", "~", "#x", "'", ".zooctl-acl", "a", "A!", "a!", "a-", "CON"}

func TestExportDirectoryRoundTrip(t *testing.T) {
	names := names
	if filetree.IgnoresCase(t.TempDir()) {
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "A!" })
	}

	rng := rand.New(rand.NewPCG(1, 0))
	trees := 20
	if runtime.GOOS == "windows" { // file operations are much slower on Windows
		trees = 4
	}

	for range trees {
		paths := []string{""}
		for range 100 {
			p := paths[rng.IntN(len(paths))] + "/" + names[rng.IntN(len(names))]
			if !slices.Contains(paths, p) {
				paths = append(paths, p)
			}
		}
		slices.SortFunc(paths, func(a, b string) int {
			return strings.Compare(strings.ReplaceAll(a, "/", "\x00"), strings.ReplaceAll(b, "/", "\x00"))
		})

		var want []folder.Znode
		for i, p := range paths {
			z := folder.Znode{Path: p, Data: []byte([]string{"", "x\n", "\x00\xff\r\n"}[rng.IntN(3)])}
			if i%3 == 0 {
				z.ACL = []string{"x509:CN=a, O=b:r", "world:anyone:r"}
			}
			want = append(want, z)
		}

		dir := filepath.Join(t.TempDir(), "f")
		n, err := folder.Write(dir, "/x", iterate(want))
		require.NoError(t, err, "Write /x")
		require.Equal(t, len(want), n, "Write /x: znodes written")

		got, ignored, err := read(t, dir)
		require.NoError(t, err, "reading the export directory")
		require.Empty(t, ignored, "ignored files")
		for i := range got {
			if got[i].Data == nil { // nil and empty values are equivalent
				got[i].Data = []byte{}
			}
		}
		require.Equal(t, want, got, "znodes read from the export directory")
	}
}

// Dot files such as .gitignore must not become znodes.
func TestReadConvertsManuallyCreatedFilesToZnodes(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		".git/HEAD": "x", ".gitignore": "x", ".env": "x", "sub/.swp": "x", "sub/%2Eenv": "1", "b": "2", "a/c": "3",
		".zooctl-acl": "\ufeff{\"path\": \"/b\", \"acl\": [\"world:anyone:r\"]}\r\n",
	} {
		write(t, filepath.Join(dir, name), text)
	}
	require.NoError(t, os.Mkdir(filepath.Join(dir, "empty"), 0o700))

	got, ignored, err := read(t, dir)
	text := ""
	for _, z := range got {
		text += fmt.Sprintf("%s=%s%v ", z.Path, z.Data, z.ACL)
	}
	require.NoError(t, err, "reading the directory")
	assert.Equal(t, "=[] /a=[] /a/c=3[] /b=2[world:anyone:r] /empty=[] /sub=[] /sub/.env=1[] ", text, "reading the directory: znodes")
	assert.Equal(t, "[.env sub/.swp]", fmt.Sprint(ignored), "reading the directory: ignored files")
}

func TestExportingToANonEmptyDirectoryFails(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "mine"), "x")
	_, err := folder.Write(dir, "/", iterate([]folder.Znode{{}}))
	assert.ErrorIs(t, err, folder.ErrExists, "Write /")
	text, err := os.ReadFile(filepath.Join(dir, "mine"))
	assert.NoError(t, err, "ReadFile")
	assert.Equal(t, "x", string(text), "content of the existing file after the rejected Write")
}

// The duplicate path makes Write fail after it has already created files.
func TestFailedExportToDirectoryLeavesNoFilesBehind(t *testing.T) {
	dir := t.TempDir()
	_, err := folder.Write(filepath.Join(dir, "f"), "/", iterate([]folder.Znode{{}, {Path: "/a"}, {Path: "/a"}}))
	assert.ErrorIs(t, err, fs.ErrExist, "Write /")
	left, err := os.ReadDir(dir)
	assert.NoError(t, err, "ReadDir")
	assert.Empty(t, left, "files left after the failed Write")
}

func write(t *testing.T, name, text string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
}
