package folder_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestReadingASubdirectoryOfAnExportReturnsItsACLsAndMetadata(t *testing.T) {
	testkind.Unix(t, "a symbolic link")

	dir, long, restricted := filepath.Join(t.TempDir(), "conf"), "/"+strings.Repeat("x", 300), []string{"digest:ann:h:r"}
	_, err := folder.Write(dir, "/app", iterate([]folder.Znode{
		{Ignored: []string{"/app/*/locks"}},
		{Path: "/.db", ACL: restricted, Sequence: 7},
		{Path: "/.db/locks", Absence: folder.Omitted},
		{Path: "/.db" + long, Data: []byte("1"), ACL: restricted},
		{Path: "/.db/zknode.data", Data: []byte("2")},
		{Path: "/.db2", ACL: restricted},
	}))
	require.NoError(t, err)

	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(filepath.Join(dir, "%2Edb"), link))
	t.Chdir(link)

	want := []folder.Znode{
		{ACL: restricted, Sequence: 7, Ignored: []string{"/app/*/locks"}},
		{Path: "/locks", Absence: folder.Omitted},
		{Path: long, Data: []byte("1"), ACL: restricted},
		{Path: "/zknode.data", Data: []byte("2")},
	}
	for _, name := range []string{filepath.Join(dir, "%2Edb"), link, "."} {
		got, _, err := read(t, name)
		assert.NoError(t, err, "read, %s", name)
		assert.Equal(t, want, got, "read, %s: znodes", name)
	}
}

func TestReadingAnUnfinishedExportDirectoryOrItsSubdirectoryFails(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "a", "b"), "1")
	top, err := os.OpenRoot(dir)
	require.NoError(t, err)
	defer top.Close()
	require.NoError(t, folder.WriteMissing(top, map[string]folder.Absence{"": folder.Unfinished}))

	for _, name := range []string{dir, filepath.Join(dir, "a")} {
		_, _, err := read(t, name)
		var bad *folder.Error
		require.ErrorAs(t, err, &bad, "read, %s", name)
		require.ErrorContains(t, err, "has not finished", "read, %s", name)
		if name != dir { // delete the marker file, as the error suggests
			require.NoError(t, os.Remove(filepath.Join(name, bad.File)))
		}
	}

	_, _, err = read(t, dir)
	require.NoError(t, err)
}

func TestOverwritingAnExportDirectoryPreservesDotFiles(t *testing.T) {
	dir := t.TempDir()
	before, err := os.Stat(dir)
	require.NoError(t, err)
	write(t, filepath.Join(dir, ".git", "HEAD"), "x")

	restricted, one := []string{"world:anyone:r"}, []byte("1")
	first := []folder.Znode{{Data: one}, {Path: "/a"}, {Path: "/a/b", Data: one, ACL: restricted}, {Path: "/c", Data: one}, {Path: "/d"}, {Path: "/d/e", Data: one}}
	second := []folder.Znode{{}, {Path: "/a"}, {Path: "/a/x", Data: one}, {Path: "/c"}, {Path: "/c/y", Data: one}, {Path: "/d", Data: one}}
	_, err = folder.Refresh(dir, "/app", iterate(first))
	require.NoError(t, err)
	write(t, filepath.Join(dir, "a", ".gitignore"), "x")

	_, err = folder.Refresh(dir, "/other", iterate(second))
	assert.ErrorIs(t, err, folder.ErrExists, "Refresh /other, from another znode")

	_, err = folder.Refresh(dir, "/app", iterate([]folder.Znode{{}, {Path: "/a"}, {Path: "/a"}}))
	assert.Error(t, err, "Refresh with a duplicate path")
	got, _, err := read(t, dir)
	assert.NoError(t, err, "read after a failure")
	assert.Equal(t, first, got, "read after a failure: znodes")

	_, err = folder.Refresh(dir, "/app", iterate(second))
	require.NoError(t, err)
	got, _, err = read(t, dir)
	assert.NoError(t, err, "reading the export directory")
	assert.Equal(t, second, got, "znodes read from the export directory")

	for _, name := range []string{".git/HEAD", "a/.gitignore"} {
		_, err := os.Stat(filepath.Join(dir, name))
		require.NoError(t, err)
	}
	after, err := os.Stat(dir)
	assert.NoError(t, err, "Refresh must keep the same directory")
	assert.True(t, os.SameFile(before, after), "Refresh must keep the same directory")
}

func TestReadingADirectoryLoadsACLsExportedToItsSubdirectory(t *testing.T) {
	dir, long, restricted := t.TempDir(), "/"+strings.Repeat("x", 300), []string{"digest:ann:h:r"}
	_, err := folder.Write(filepath.Join(dir, "db"), "/app/db", iterate([]folder.Znode{
		{ACL: restricted, Sequence: 7, Ignored: []string{"/app/db/lock*"}},
		{Path: "/locks", Absence: folder.Omitted},
		{Path: "/password", Data: []byte("1"), ACL: restricted},
		{Path: long, Data: []byte("2")},
	}))
	require.NoError(t, err)

	want := []folder.Znode{
		{AnyData: true},
		{Path: "/db", ACL: restricted, Sequence: 7, Ignored: []string{"/app/db/lock*"}, Origin: "/app/db"},
		{Path: "/db/locks", Absence: folder.Omitted},
		{Path: "/db/password", Data: []byte("1"), ACL: restricted},
		{Path: "/db" + long, Data: []byte("2")},
	}
	got, _, err := read(t, dir)
	assert.NoError(t, err, "reading the export directory")
	assert.Equal(t, want, got, "znodes read from the export directory")

	require.NoError(t, os.Rename(filepath.Join(dir, "db", "password"), filepath.Join(dir, "db", "secret")))
	_, _, err = read(t, dir)
	assert.ErrorContains(t, err, `db/.zooctl-acl: this file lists an ACL for the znode "/password", but the directory has no file`, "read after a rename")
}

func TestDirectoryLeftByAnInterruptedExportIsNotReadAsAnEmptyTree(t *testing.T) {
	dir := t.TempDir()
	volume := filepath.Join(dir, "volume")
	require.NoError(t, os.Mkdir(volume, 0o700))

	_, err := folder.Write(volume, "/app", func(yield func(folder.Znode, error) bool) {
		for _, name := range []string{volume, dir} { // read while Write is in progress, to see what a killed export would leave behind
			_, _, err := read(t, name)
			assert.ErrorContains(t, err, "has not finished", "read, %s", name)
		}
		yield(folder.Znode{}, nil)
	})
	require.NoError(t, err)

	_, _, err = read(t, dir)
	require.NoError(t, err)
}

// The test exports /app/db on its own to DIR/db. A later export of /app to DIR must replace the ACLs saved in DIR/db.
func TestExportUpdatesOutdatedACLsInSubdirectory(t *testing.T) {
	dir := t.TempDir()
	_, err := folder.Write(dir, "/app", iterate([]folder.Znode{{}}))
	require.NoError(t, err)
	_, err = folder.Write(filepath.Join(dir, "db"), "/app/db", iterate([]folder.Znode{{}, {Path: "/password", ACL: []string{"world:anyone:r"}}}))
	require.NoError(t, err)

	want := []folder.Znode{{}, {Path: "/db"}, {Path: "/db/password", Data: []byte("1"), ACL: []string{"digest:ann:h:r"}}}
	_, err = folder.Refresh(dir, "/app", iterate(want))
	require.NoError(t, err)

	got, _, err := read(t, dir)
	assert.NoError(t, err, "reading the export directory")
	assert.Equal(t, want, got, "znodes read from the export directory")
}
