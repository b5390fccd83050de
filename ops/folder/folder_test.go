package folder_test

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops/folder"
	"github.com/zooctl/zooctl/ops/internal/filetree"
)

func each(znodes []folder.Znode) func(func(folder.Znode, error) bool) {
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

// names has what a file system, or this package, treats in a special way.
var names = []string{".value", ".git", "%", "%2E", "%25", "a b", "ü", "...", "a.b", "-", "\\", "~", "#x", "'", ".zooctl-acl", "a", "A!", "a!", "a-", "CON"}

func TestReadingAWrittenFolderIsTheIdentity(t *testing.T) {
	testkind.Slow(t)
	names := names
	if filetree.IgnoresCase(t.TempDir()) {
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "A!" })
	}
	rng := rand.New(rand.NewPCG(1, 0))
	trees := 20
	if runtime.GOOS == "windows" { // where a file costs far more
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
		if n, err := folder.Write(dir, "/x", each(want)); err != nil || n != len(want) {
			t.Fatal(n, err)
		}
		got, ignored, err := read(t, dir)
		if err != nil || len(ignored) > 0 {
			t.Fatal(ignored, err)
		}
		for i := range got {
			if got[i].Data == nil { // the same as empty
				got[i].Data = []byte{}
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v\nwant %+v", got, want)
		}
	}
}

func TestFilesOfPeople(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		".git/HEAD": "x", ".gitignore": "x", ".env": "x", "sub/.swp": "x", "sub/%2Eenv": "1", "b": "2", "a/c": "3",
		".zooctl-acl": "\ufeff{\"path\": \"/b\", \"acl\": [\"world:anyone:r\"]}\r\n",
	} {
		write(t, filepath.Join(dir, name), text)
	}
	must(t, os.Mkdir(filepath.Join(dir, "empty"), 0o700))
	got, ignored, err := read(t, dir)
	text := ""
	for _, z := range got {
		text += fmt.Sprintf("%s=%s%v ", z.Path, z.Data, z.ACL)
	}
	if text != "=[] /a=[] /a/c=3[] /b=2[world:anyone:r] /empty=[] /sub=[] /sub/.env=1[] " || fmt.Sprint(ignored) != "[.env sub/.swp]" || err != nil {
		t.Errorf("%s %v %v", text, ignored, err)
	}
}

func TestAFolderWithContentIsNotReplaced(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "mine"), "x")
	if _, err := folder.Write(dir, "/", each([]folder.Znode{{}})); !errors.Is(err, folder.ErrExists) {
		t.Error(err)
	}
	if text, err := os.ReadFile(filepath.Join(dir, "mine")); string(text) != "x" {
		t.Error(err)
	}
}

// Two names for one file end the writing, and nothing is left of the folder.
func TestFailedWriteLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	_, err := folder.Write(filepath.Join(dir, "f"), "/", each([]folder.Znode{{}, {Path: "/a"}, {Path: "/a"}}))
	if !errors.Is(err, fs.ErrExist) {
		t.Error(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Error(left, err)
	}
}

func write(t *testing.T, name, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(name), 0o700))
	must(t, os.WriteFile(name, []byte(text), 0o600))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
