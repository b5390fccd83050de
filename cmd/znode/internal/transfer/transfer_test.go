package transfer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/folder"
	"github.com/zooctl/zooctl/ops/journal"
	"github.com/zooctl/zooctl/ops/wire"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// ensemble is one session, without a command line.
type ensemble struct {
	location.Ensemble // what a copy does not need
	location.Names

	t    *testing.T
	conn *ops.Conn
}

func (e *ensemble) Conn(context.Context) (*ops.Conn, error) { return e.conn, nil }
func (e *ensemble) MaxValue(context.Context) int            { return ops.MaxRequest }
func (e *ensemble) CheckGuards() error                      { return nil }
func (e *ensemble) DiskSide(string) (_, _ string, ok bool)  { return "", "", false }

func (e *ensemble) Gate() (*mutation.Gate, error) {
	return &mutation.Gate{
		Journal: journal.New(e.t.TempDir()), Notice: func(string) {}, Warn: func(string) {}, Progress: mutation.NoProgress,
		Do: func(work mutation.Work) error { return work(e.t.Context(), e.conn) },
	}, nil
}

func newEnsemble(t *testing.T) *ensemble {
	t.Chdir(t.TempDir())
	return &ensemble{t: t, conn: clustertest.Dial(t, clustertest.Start(t, 1))}
}

func (e *ensemble) sides(from, to string) (_, _ location.Location) {
	env := &location.Env{Names: e, Home: e, Notice: func(string) {}, Progress: mutation.NoProgress}
	return env.Parse(from), env.Parse(to)
}

func (e *ensemble) create(paths ...string) {
	for _, path := range paths {
		_, err := e.conn.Create(e.t.Context(), path, []byte("v"), ops.CreateOptions{Parents: true})
		must(e.t, err)
	}
}

func (e *ensemble) copy(from, to string) (CopyResult, error) {
	a, b := e.sides(from, to)
	return Copy(e.t.Context(), a, b, backup.Ignore{}, backup.ImportOptions{Overwrite: true})
}

func (e *ensemble) move(from, to string) error {
	a, b := e.sides(from, to)
	_, err := Move(e.t.Context(), a, b, backup.ImportOptions{})
	return err
}

func TestInterruptedMoveContinuesUnlessTheSourceHasMore(t *testing.T) {
	e := newEnsemble(t)
	for i, to := range []string{"@app.json", "folder", "/copy"} {
		e.create("/app/a", "/app/b/c")
		_, err := e.copy("/app", to)
		must(t, err)
		must(t, e.conn.Delete(t.Context(), "/app/a", ops.Any))
		e.create("/app/b/new")
		if err := e.move("/app", to); err == nil {
			t.Fatalf("%s lacks a znode, and mv has succeeded", to)
		}
		must(t, e.conn.Delete(t.Context(), "/app/b/new", ops.Any))
		must(t, e.move("/app", to))
		if n, err := e.copy(to, fmt.Sprint("/back", i)); n.Created != 4 || err != nil {
			t.Errorf("%s: %v, %v", to, n, err)
		}
		if _, exists, err := e.conn.Exists(t.Context(), "/app"); exists || err != nil {
			t.Fatalf("%s: the source is left, %v", to, err)
		}
	}
}

func TestCopyWithoutHashesReplacesNoneWithThem(t *testing.T) {
	e := newEnsemble(t)
	e.create("/app/secret")
	for _, to := range []string{"@app.json", "folder"} {
		_, err := e.copy("/app", to)
		must(t, err)
	}
	acl := []wire.ACL{{Perms: wire.PermAll, Scheme: "digest", ID: "ann:hash"}, {Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}
	_, err := e.conn.SetACL(t.Context(), "/app/secret", acl, ops.Any)
	must(t, err)
	for _, to := range []string{"@app.json", "folder"} {
		if _, err := e.copy("/app", to); !errors.Is(err, ops.ErrNoAuth) {
			t.Errorf("%s: %v", to, err)
		}
	}
	if _, err := ExportFile(t.Context(), e.conn, "/app", "app.json", backup.ExportOptions{}); !errors.Is(err, ops.ErrNoAuth) || !hasAllHashes(t.Context(), "app.json") {
		t.Errorf("export: %v", err)
	}
	for range 2 { // a file that never had them
		_, err := ExportFile(t.Context(), e.conn, "/app", "new.json", backup.ExportOptions{})
		must(t, err)
	}
}

func TestMoveTakesNoMirrorAndNoSubfolderForItsCopy(t *testing.T) {
	e := newEnsemble(t)
	e.create("/app/a/b")
	_, err := e.copy("/app", "conf")
	must(t, err)
	if err := e.move("/app/a", "conf/a"); err == nil {
		t.Fatal("mv has deleted what the next refresh of conf deletes, too")
	}
	must(t, os.WriteFile("conf/"+folder.Written, nil, 0o600))
	if err := e.move("/app", "conf"); err == nil {
		t.Fatal("mv has deleted what the mirror deletes, too")
	}
	if _, exists, err := e.conn.Exists(t.Context(), "/app/a/b"); !exists {
		t.Errorf("the source is gone, %v", err)
	}
}
