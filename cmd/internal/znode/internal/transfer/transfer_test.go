package transfer

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// ensemble implements location.Ensemble with a single connection.
type ensemble struct {
	location.Ensemble // left nil; embedded only to satisfy the rest of the interface
	location.Names

	t    *testing.T
	conn *ops.Conn
}

func (e *ensemble) Conn(context.Context) (*ops.Conn, error) { return e.conn, nil }
func (e *ensemble) MaxValue(context.Context) int            { return ops.MaxRequest }
func (e *ensemble) CheckSafeguards() error                  { return nil }
func (e *ensemble) DiskSide(string) (_, _ string, ok bool)  { return "", "", false }

type hiddenBar struct{}

func (hiddenBar) Set(int)          {}
func (hiddenBar) Show(string, int) {}
func (hiddenBar) Stop()            {}

func noProgress(string, int) mutation.Bar { return hiddenBar{} }

func (e *ensemble) Gate() (*mutation.Gate, error) {
	return &mutation.Gate{
		Journal: journal.New(e.t.TempDir()), Notice: func(string) {}, Warn: func(string) {}, Progress: noProgress,
		Do: func(work mutation.Work) error { return work(e.t.Context(), e.conn) },
	}, nil
}

func newEnsemble(t *testing.T) *ensemble {
	t.Chdir(t.TempDir())
	return &ensemble{t: t, conn: testzk.Dial(t, clustertest.Start(t, 1))}
}

func (e *ensemble) locations(from, to string) (_, _ location.Location) {
	env := &location.Env{Names: e, Home: e, Notice: func(string) {}, Progress: noProgress, ConnectionFlags: func(bool) []string { return nil }}
	return env.Parse(from), env.Parse(to)
}

func (e *ensemble) create(paths ...string) {
	for _, path := range paths {
		_, err := e.conn.Create(e.t.Context(), path, []byte("v"), ops.CreateOptions{Parents: true})
		require.NoError(e.t, err)
	}
}

func (e *ensemble) copy(from, to string) (CopyResult, error) {
	a, b := e.locations(from, to)
	return Copy(e.t.Context(), a, b, backup.Ignore{}, backup.ImportOptions{Overwrite: true})
}

func (e *ensemble) move(from, to string) error {
	a, b := e.locations(from, to)
	_, err := Move(e.t.Context(), a, b, backup.ImportOptions{})
	return err
}

func TestResumingMoveFailsIfSourceHasNewZnodes(t *testing.T) {
	e := newEnsemble(t)
	for i, to := range []string{"@app.json", "@dir/", "/copy"} {
		e.create("/app/a", "/app/b/c")
		_, err := e.copy("/app", to)
		require.NoError(t, err)

		require.NoError(t, e.conn.Delete(t.Context(), "/app/a", ops.Any))
		e.create("/app/b/new")
		require.Error(t, e.move("/app", to), "Move should fail because %s lacks a source znode", to)

		require.NoError(t, e.conn.Delete(t.Context(), "/app/b/new", ops.Any))
		if to == "/copy" { // without a move record, the extra znode may belong to a stale copy
			require.ErrorIs(t, e.move("/app", to), ops.ErrNodeExists)
			e.create("/app/a")
		}
		require.NoError(t, e.move("/app", to))

		assert.EqualValues(t, 4, must.Get(e.copy(to, fmt.Sprint("/back", i)))(t).Created, "znodes copied back from %s", to)
		_, exists, err := e.conn.Exists(t.Context(), "/app")
		require.NoError(t, err)
		require.False(t, exists, "the source should be deleted after the move to %s", to)
	}
}

// The server hides the password hashes in an ACL from clients without the admin permission. Such a client must not
// overwrite a backup that contains the hashes.
func TestBackupWithPasswordHashesIsNotOverwrittenByBackupWithoutThem(t *testing.T) {
	e := newEnsemble(t)
	e.create("/app/secret")
	for _, to := range []string{"@app.json", "@dir/"} {
		_, err := e.copy("/app", to)
		require.NoError(t, err)
	}

	acl := []wire.ACL{{Perms: wire.PermAll, Scheme: "digest", ID: "ann:hash"}, {Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}
	_, err := e.conn.SetACL(t.Context(), "/app/secret", acl, ops.Any)
	require.NoError(t, err)

	for _, to := range []string{"@app.json", "@dir/"} {
		_, err := e.copy("/app", to)
		assert.ErrorIs(t, err, ops.ErrNoAuth, "Copy to %s", to)
	}

	_, err = ExportFile(t.Context(), e.conn, "/app", "app.json", backup.ExportOptions{})
	assert.ErrorIs(t, err, ops.ErrNoAuth, "ExportFile over a complete export")
	assert.True(t, hasAllHashes(t.Context(), "app.json"), "app.json should keep its ACL hashes")

	for range 2 { // an export that already lacks the hashes may be overwritten
		_, err := ExportFile(t.Context(), e.conn, "/app", "new.json", backup.ExportOptions{})
		require.NoError(t, err)
	}
}

// When "zooctl cp" or "zooctl mirror" updates a local directory, it deletes the files whose znodes no longer exist.
// Znodes that were moved into such a directory would therefore be lost at the next update.
func TestMoveRejectsTargetDirectoryCreatedByCopyOrMirrorCommand(t *testing.T) {
	e := newEnsemble(t)
	e.create("/app/a/b")
	_, err := e.copy("/app", "conf")
	require.NoError(t, err)

	require.Error(t, e.move("/app/a", "conf/a"), "Move into a subdirectory of a copy")
	require.NoError(t, os.WriteFile("conf/"+folder.Written, nil, 0o600))
	require.Error(t, e.move("/app", "conf"), "Move into a mirror")

	_, exists, err := e.conn.Exists(t.Context(), "/app/a/b")
	require.NoError(t, err)
	assert.True(t, exists, "the source should still exist after the rejected moves")
}
