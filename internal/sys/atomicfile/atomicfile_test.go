package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func wantContent(t *testing.T, name, want string) {
	t.Helper()
	if got, err := os.ReadFile(name); err != nil || string(got) != want {
		t.Errorf("%s holds %q (%v), want %q", name, got, err, want)
	}
}

func TestFailedWriteLeavesOnlyTheOldFile(t *testing.T) {
	for _, replace := range []func(string, func(*os.File) error) error{Replace, ReplaceSingleWriter} {
		dir := t.TempDir()
		name := filepath.Join(dir, "file")
		if err := Write(name, []byte("old")); err != nil {
			t.Fatal(err)
		}
		full := errors.New("disk full")
		err := replace(name, func(f *os.File) error {
			f.WriteString("half")
			wantContent(t, name, "old")
			return full
		})
		if err != full {
			t.Errorf("got %v, want %v", err, full)
		}
		wantContent(t, name, "old")
		if left, _ := os.ReadDir(dir); len(left) != 1 {
			t.Errorf("the directory holds %v", left)
		}
	}
}

func TestLinkStaysAndTargetBecomesPrivate(t *testing.T) {
	testkind.Unix(t, "file modes and a symbolic link")
	target := filepath.Join(t.TempDir(), strings.Repeat("n", 255))
	link := filepath.Join(t.TempDir(), "link")
	if err := errors.Join(os.WriteFile(target, nil, 0o644), os.Symlink(target, link)); err != nil {
		t.Fatal(err)
	}
	if err := Write(link, []byte("new")); err != nil {
		t.Fatal(err)
	}
	wantContent(t, target, "new")
	if info, _ := os.Stat(target); info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v", info.Mode())
	}
	if err := WriteNoFollow(link, []byte("own")); err != nil {
		t.Fatal(err)
	}
	wantContent(t, target, "new")
	wantContent(t, link, "own")
}
