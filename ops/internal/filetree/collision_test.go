package filetree

import (
	"errors"
	"io/fs"
	"testing"
)

func TestNameInAnotherCaseReachesNoFile(t *testing.T) {
	files := &collisionChecker{NewRecorder(nil), make(map[string]map[string]string)}
	if err := errors.Join(files.Mkdir("DB"), files.Create("DB/Ü", nil)); err != nil {
		t.Fatal(err)
	}
	_, seen := files.Lstat("db")
	for i, c := range []struct {
		err   error
		other string
	}{{seen, "DB"}, {files.Mkdir("db"), "DB"}, {files.Replace("db/x", nil, 0o600), "DB"}, {files.Create("DB/ü", nil), "DB/Ü"}} {
		if bad, ok := errors.AsType[*NameCollisionError](c.err); !ok || bad.Other != c.other {
			t.Errorf("%d: %v", i, c.err)
		}
	}
	if err := files.RemoveAll("db"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("removing another spelling: %v", err)
	}
	if err := errors.Join(files.RemoveAll("DB"), files.Mkdir("db"), files.Create("db/ü", nil)); err != nil {
		t.Errorf("after the first has gone: %v", err)
	}
}
