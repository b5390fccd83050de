package datadir

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestArchivesAreReadLikeTheirFolders(t *testing.T) {
	for _, version := range []string{"3.6", "3.9"} {
		dir := copyOf(t, version)
		runScript(t, dir, "tar -cf all.tar data* && tar -czf all.tgz data*")
		for _, name := range []string{"all.tar", "all.tgz"} {
			wantTree(t, open(t, filepath.Join(dir, name)), Point{}, readFile(t, dir, "end.yaml"))
			if report := check(t, filepath.Join(dir, name)); len(report.Findings) > 0 {
				t.Errorf("%s: %+v", name, report.Findings)
			}
		}
	}
}

func tarOf(t testing.TB, headers ...tar.Header) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range headers {
		must(t, w.WriteHeader(&h))
	}
	_ = w.Close() // it fails if a header promises content
	return b.Bytes()
}

func TestBadArchivesAreRefused(t *testing.T) {
	testkind.Slow(t)
	dir := copyOf(t, "3.9")
	runScript(t, dir, "tar -cf all.tar data && gzip < all.tar > all.tgz")
	plain, zipped := []byte(readFile(t, dir, "all.tar")), []byte(readFile(t, dir, "all.tgz"))
	two := tarOf(t, tar.Header{Name: "version-2/log.1"}, tar.Header{Name: "version-2/log.2"})
	for _, c := range []struct {
		content []byte
		reason  string
	}{
		{plain[:len(plain)/2+1], "truncated"},
		{two[:512], "truncated"},
		{zipped[:len(zipped)/2], "truncated"},
		{zipped[:len(zipped)-4], "truncated"},
		{tarOf(t, tar.Header{Name: "a/../../log.1"}), "may escape its directory"},
		{tarOf(t, tar.Header{Name: "log.1", Size: 1 << 40}), "exceeds the size limit"},
		{tarOf(t, tar.Header{Name: "log.1", Typeflag: tar.TypeSymlink, Linkname: "elsewhere"}), "only a link"},
		{tarOf(t, tar.Header{Name: "a/log.1"}, tar.Header{Name: "b/log.1"}), "several data directories"},
		{tarOf(t, slices.Repeat([]tar.Header{{Name: strings.Repeat("d", 4000) + "/log.1"}}, 2200)...), "names in the archive"},
		{tarOf(t, tar.Header{Name: "README"}), "no snapshot or log"},
		{[]byte("PK\x03\x04\x14\x00"), "packed with zip"},
		{[]byte("\xfd7zXZ\x00\x00"), "packed with xz"},
	} {
		name := filepath.Join(dir, "bad")
		must(t, os.WriteFile(name, c.content, 0o600))
		if _, err := Open(t.Context(), name); !errors.Is(err, ErrBadData) || !strings.Contains(err.Error(), c.reason) {
			t.Errorf("%v, want %q", err, c.reason)
		}
	}
}

func FuzzArchive(f *testing.F) {
	f.Add(tarOf(f, tar.Header{Name: "version-2/log.1"}, tar.Header{Name: "version-2/snapshot.0"}, tar.Header{Name: "version-2/currentEpoch"}))
	f.Fuzz(func(t *testing.T, content []byte) {
		name := filepath.Join(t.TempDir(), "archive")
		must(t, os.WriteFile(name, content, 0o600))
		d, err := Open(t.Context(), name)
		if err != nil {
			return
		}
		defer d.Close()
		if _, err := d.Check(t.Context()); err != nil && !errors.Is(err, ErrBadData) {
			t.Error(err)
		}
	})
}
