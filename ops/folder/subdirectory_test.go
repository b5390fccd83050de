package folder_test

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops/folder"
)

func TestSubfolderHasWhatIsRecordedAboveIt(t *testing.T) {
	testkind.Unix(t, "a symbolic link")
	dir, long, closed := filepath.Join(t.TempDir(), "conf"), "/"+strings.Repeat("x", 300), []string{"digest:ann:h:r"}
	_, err := folder.Write(dir, "/app", each([]folder.Znode{
		{Ignored: []string{"/app/*/locks"}},
		{Path: "/.db", ACL: closed, Meta: folder.Meta{Sequence: 7}},
		{Path: "/.db/locks", Absence: folder.Omitted},
		{Path: "/.db" + long, Data: []byte("1"), ACL: closed},
		{Path: "/.db/zknode.data", Data: []byte("2")},
		{Path: "/.db2", ACL: closed},
	}))
	must(t, err)
	link := filepath.Join(t.TempDir(), "link")
	must(t, os.Symlink(filepath.Join(dir, "%2Edb"), link))
	t.Chdir(link)
	want := []folder.Znode{
		{ACL: closed, Meta: folder.Meta{Sequence: 7}, Ignored: []string{"/app/*/locks"}},
		{Path: "/locks", Absence: folder.Omitted},
		{Path: long, Data: []byte("1"), ACL: closed},
		{Path: "/zknode.data", Data: []byte("2")},
	}
	for _, name := range []string{filepath.Join(dir, "%2Edb"), link, "."} {
		if got, _, err := read(t, name); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestUnfinishedFolderIsRefusedWithItsSubfolders(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "a", "b"), "1")
	top, err := os.OpenRoot(dir)
	must(t, err)
	defer top.Close()
	must(t, folder.WriteMissing(top, map[string]folder.Absence{"": folder.Unfinished}))
	for _, name := range []string{dir, filepath.Join(dir, "a")} {
		_, _, err := read(t, name)
		bad, ok := errors.AsType[*folder.Error](err)
		if !ok || !strings.Contains(err.Error(), "has not finished") {
			t.Fatalf("%s: %v", name, err)
		}
		if name != dir { // as the message says
			must(t, os.Remove(filepath.Join(name, bad.File)))
		}
	}
	_, _, err = read(t, dir)
	must(t, err)
}

func TestRefreshKeepsTheDirectoryAndItsDotFiles(t *testing.T) {
	dir := t.TempDir()
	before, err := os.Stat(dir)
	must(t, err)
	write(t, filepath.Join(dir, ".git", "HEAD"), "x")
	closed, one := []string{"world:anyone:r"}, []byte("1")
	first := []folder.Znode{{Data: one}, {Path: "/a"}, {Path: "/a/b", Data: one, ACL: closed}, {Path: "/c", Data: one}, {Path: "/d"}, {Path: "/d/e", Data: one}}
	second := []folder.Znode{{}, {Path: "/a"}, {Path: "/a/x", Data: one}, {Path: "/c"}, {Path: "/c/y", Data: one}, {Path: "/d", Data: one}}
	_, err = folder.Refresh(dir, "/app", each(first))
	must(t, err)
	write(t, filepath.Join(dir, "a", ".gitignore"), "x")
	if _, err := folder.Refresh(dir, "/other", each(second)); !errors.Is(err, folder.ErrExists) {
		t.Errorf("from another znode: %v", err)
	}
	if _, err := folder.Refresh(dir, "/app", each([]folder.Znode{{}, {Path: "/a"}, {Path: "/a"}})); err == nil {
		t.Error("two files of one name were written")
	}
	if got, _, err := read(t, dir); err != nil || !reflect.DeepEqual(got, first) {
		t.Errorf("after a failure: %+v, %v", got, err)
	}
	_, err = folder.Refresh(dir, "/app", each(second))
	must(t, err)
	if got, _, err := read(t, dir); err != nil || !reflect.DeepEqual(got, second) {
		t.Errorf("%+v, %v", got, err)
	}
	for _, name := range []string{".git/HEAD", "a/.gitignore"} {
		_, err := os.Stat(filepath.Join(dir, name))
		must(t, err)
	}
	if after, err := os.Stat(dir); err != nil || !os.SameFile(before, after) {
		t.Errorf("the directory was replaced: %v", err)
	}
}

func TestFolderHasWhatIsRecordedInACopyWithinIt(t *testing.T) {
	dir, long, closed := t.TempDir(), "/"+strings.Repeat("x", 300), []string{"digest:ann:h:r"}
	_, err := folder.Write(filepath.Join(dir, "db"), "/app/db", each([]folder.Znode{
		{ACL: closed, Meta: folder.Meta{Sequence: 7}, Ignored: []string{"/app/db/lock*"}},
		{Path: "/locks", Absence: folder.Omitted},
		{Path: "/password", Data: []byte("1"), ACL: closed},
		{Path: long, Data: []byte("2")},
	}))
	must(t, err)
	want := []folder.Znode{
		{},
		{Path: "/db", ACL: closed, Meta: folder.Meta{Sequence: 7}, Ignored: []string{"/app/db/lock*"}, Origin: "/app/db"},
		{Path: "/db/locks", Absence: folder.Omitted},
		{Path: "/db/password", Data: []byte("1"), ACL: closed},
		{Path: "/db" + long, Data: []byte("2")},
	}
	if got, _, err := read(t, dir); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	must(t, os.Rename(filepath.Join(dir, "db", "password"), filepath.Join(dir, "db", "secret")))
	if _, _, err := read(t, dir); err == nil || !strings.Contains(err.Error(), `db/.zooctl-acl: this file lists an ACL for the znode "/password", but the directory has no file`) {
		t.Errorf("after a rename: %v", err)
	}
}

func TestFolderOfAKilledFirstCopyIsNoEmptyTree(t *testing.T) {
	dir := t.TempDir()
	volume := filepath.Join(dir, "volume")
	must(t, os.Mkdir(volume, 0o700))
	_, err := folder.Write(volume, "/app", func(yield func(folder.Znode, error) bool) {
		for _, name := range []string{volume, dir} { // a kill leaves them as they are now
			if _, _, err := read(t, name); err == nil || !strings.Contains(err.Error(), "has not finished") {
				t.Errorf("%s: %v", name, err)
			}
		}
		yield(folder.Znode{}, nil)
	})
	must(t, err)
	_, _, err = read(t, dir)
	must(t, err)
}

func TestRefreshReplacesTheRecordsOfACopyWithinTheFolder(t *testing.T) {
	dir := t.TempDir()
	_, err := folder.Write(dir, "/app", each([]folder.Znode{{}}))
	must(t, err)
	_, err = folder.Write(filepath.Join(dir, "db"), "/app/db", each([]folder.Znode{{}, {Path: "/password", ACL: []string{"world:anyone:r"}}}))
	must(t, err)
	want := []folder.Znode{{}, {Path: "/db"}, {Path: "/db/password", Data: []byte("1"), ACL: []string{"digest:ann:h:r"}}}
	_, err = folder.Refresh(dir, "/app", each(want))
	must(t, err)
	if got, _, err := read(t, dir); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
}
