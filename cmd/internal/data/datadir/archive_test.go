package datadir

import (
	"archive/tar"
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestTarArchiveOfDataDirLoadsTheSameTreeAsTheDirectory(t *testing.T) {
	for _, version := range []string{"3.6", "3.9"} {
		dir := copySample(t, version)
		runScript(t, dir, "tar -cf all.tar data* && tar -czf all.tgz data*")
		for _, name := range []string{"all.tar", "all.tgz"} {
			assertTree(t, open(t, filepath.Join(dir, name)), Point{}, readFile(t, dir, "end.yaml"))
			assert.Empty(t, checkDir(t, filepath.Join(dir, name)).Findings, "Check, %s: Findings", name)
		}
	}
}

func tarOf(t testing.TB, headers ...tar.Header) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range headers {
		require.NoError(t, w.WriteHeader(&h))
	}
	_ = w.Close() // fails if a header declares content, which these archives omit
	return b.Bytes()
}

func TestOpenRejectsInvalidDataDirArchives(t *testing.T) {
	testkind.Slow(t)
	dir := copySample(t, "3.9")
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
		require.NoError(t, os.WriteFile(name, c.content, 0o600))

		_, err := Open(t.Context(), name)
		assert.ErrorIs(t, err, ErrBadData, "Open error for an invalid archive")
		assert.ErrorContains(t, err, c.reason, "Open error for an invalid archive")
	}
}

func FuzzArchive(f *testing.F) {
	f.Add(tarOf(f, tar.Header{Name: "version-2/log.1"}, tar.Header{Name: "version-2/snapshot.0"}, tar.Header{Name: "version-2/currentEpoch"}))
	f.Fuzz(func(t *testing.T, content []byte) {
		name := filepath.Join(t.TempDir(), "archive")
		require.NoError(t, os.WriteFile(name, content, 0o600))
		d, err := Open(t.Context(), name)
		if err != nil {
			return
		}
		defer d.Close()
		_, err = d.Check(t.Context())
		if err != nil {
			assert.ErrorIs(t, err, ErrBadData, "Check error for a fuzzed archive")
		}
	})
}
