package mutation

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// fixture holds a connection to a server that contains /app/a and /app/b. The embedded Gate is the code under test,
// which asks for confirmation of writes and saves undo data.
type fixture struct {
	*Gate

	t         *testing.T
	conn      *ops.Conn
	questions []string
}

func newFixture(t *testing.T) *fixture {
	servers := clustertest.Start(t, 1)
	f := &fixture{t: t, conn: testzk.Dial(t, servers)}
	f.Gate = &Gate{
		Command: "rm", Ensemble: Ensemble{Servers: servers, Name: "context prod"}, Journal: journal.New(t.TempDir()),
		Notice: func(string) {}, Warn: func(string) {}, Progress: func(string, int) Bar { return hiddenBar{} },
		Do: func(work Work) error { return work(t.Context(), f.conn) },
	}
	f.create("/app/a", "1")
	f.create("/app/b", "2")
	return f
}

func (f *fixture) create(path, value string) {
	_, err := f.conn.Create(f.t.Context(), path, []byte(value), ops.CreateOptions{Parents: true})
	require.NoError(f.t, err)
}

// answerWith records each confirmation prompt and lets the given callback answer it.
func (f *fixture) answerWith(answer func() error) {
	f.Ask = func(question string) error {
		f.questions = append(f.questions, question)
		return answer()
	}
}

func (f *fixture) removeApp() error {
	_, err := f.Remove([]string{"/app"}, ops.RemoveOptions{Recursive: true})
	return err
}

func (f *fixture) undoLast(opts journal.UndoOptions) error {
	e, err := f.Journal.Last(f.Ensemble.Servers)
	if err == nil {
		_, err = f.Undo(e, nil, opts)
	}
	return err
}

// assertValue checks the value of a znode. An empty value means that the znode must not exist.
func (f *fixture) assertValue(path, value string) {
	f.t.Helper()
	data, _, err := f.conn.Get(f.t.Context(), path)
	assert.Equal(f.t, value, string(data), "Get %s (error: %v)", path, err)
	assert.Equal(f.t, errors.Is(err, ops.ErrNoNode), value == "", "Get %s (error: %v)", path, err)
}

var errDeclined = errors.New("no")

// A removal is refused if the connection is read-only, or if the user does not give a required confirmation.
func TestRemoveDeletesNothingIfReadOnlyOrUnconfirmed(t *testing.T) {
	f := newFixture(t)
	f.Ensemble.ReadOnly, f.Confirmed = true, true
	assert.ErrorIs(t, f.removeApp(), ErrReadOnly, "Remove /app, read-only")

	f.Ensemble.ReadOnly, f.Confirmed, f.Ensemble.Protected = false, false, true
	assert.ErrorIs(t, f.removeApp(), ErrProtected, "Remove /app, protected")

	f.answerWith(func() error { return errDeclined })
	err := f.removeApp()
	assert.ErrorIs(t, err, errDeclined, "Remove /app, declined")
	assert.Equal(t, "rm deletes /app (3 znodes) from the protected context prod.", f.questions[0], "Remove /app, declined: confirmation prompt")

	f.assertValue("/app/a", "1")
	entries, err := f.Journal.List()
	assert.NoError(t, err, "listing the journal")
	assert.Empty(t, entries, "journal entries after the rejected commands")
}

// /app/c is created while the user is being asked to confirm the removal of /app. The removal deletes /app/c, so Undo
// must restore it.
func TestUndoOfDeleteRestoresChildCreatedWhilePromptWasOpen(t *testing.T) {
	f := newFixture(t)
	f.answerWith(func() error {
		f.create("/app/c", "3")
		return nil
	})
	require.NoError(t, f.removeApp())
	f.assertValue("/app/c", "")
	require.NoError(t, f.undoLast(journal.UndoOptions{}))
	f.assertValue("/app/c", "3")
	assert.Len(t, f.questions, 1, "confirmation prompts")
}

// Undo must fail if the most recent write saved no undo data. However, if the server rejected that write, Undo must
// skip it and revert the write before it.
func TestUndoFailsIfLatestWriteSavedNoUndoData(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.removeApp())

	mark, err := f.Unsaved()
	require.NoError(t, err)
	var unsaved *journal.UnsavedError
	assert.ErrorAs(t, f.undoLast(journal.UndoOptions{}), &unsaved, "Undo after a change that was not saved")

	mark.Done(ops.ErrNoAuth)
	require.NoError(t, f.undoLast(journal.UndoOptions{}))
	f.assertValue("/app/a", "1")
}

func TestConfirmationPromptWarnsWhenUndoJournalCannotBeWritten(t *testing.T) {
	f := newFixture(t)
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	f.Journal = journal.New(file)
	f.answerWith(func() error { return errDeclined })

	err := f.removeApp()
	assert.ErrorIs(t, err, errDeclined, "Remove /app")
	assert.Contains(t, f.questions[0], "This cannot be undone", "Remove /app: confirmation prompt")
}

func TestUndoCanRestoreOneDeletedZnodeFirstAndTheRestLater(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.removeApp())
	removal, err := f.Journal.Last(f.Ensemble.Servers)
	require.NoError(t, err)

	_, err = f.Undo(removal, nil, journal.UndoOptions{Part: "/app/a"})
	require.NoError(t, err)
	f.assertValue("/app/a", "1")
	f.assertValue("/app/b", "")

	_, err = f.Undo(removal, nil, journal.UndoOptions{Part: "/ap"})
	assert.ErrorIs(t, err, ops.ErrNoNode, "Undo, a path that the command has not changed")

	_, err = f.Undo(removal, nil, journal.UndoOptions{})
	require.NoError(t, err)
	f.assertValue("/app/b", "2")
}

func TestScriptedUpdateProceedsSilentlyUnderContention(t *testing.T) {
	f := newFixture(t)
	f.Attended = true
	f.Warn = func(message string) { t.Errorf("got the warning %q, want none", message) }
	must.Get(f.Set("/app/b", []byte("saved"), ops.Any, false))(t)

	conflicts := 0
	must.Get(f.Update("/app/a", func([]byte) ([]byte, error) {
		if conflicts++; conflicts <= maxSaveAttempts {
			must.Get(f.conn.Set(t.Context(), "/app/a", []byte("theirs"), ops.Any))(t)
		}
		return []byte("mine"), nil
	}))(t)

	f.assertValue("/app/a", "mine")
	assert.ErrorContains(t, f.undoLast(journal.UndoOptions{}), "cannot be undone", "undo after the unsaved update")
}

func TestUnattendedUpdateIsSavedOnlyIfItErasesAValue(t *testing.T) {
	for _, test := range []struct {
		name    string
		results []string // of each attempt; another client writes during all but the last
		want    string   // the value after undo, or "" if the update is not saved
	}{
		{"erased", []string{"\n"}, "1"},
		{"replaced", []string{"new"}, ""},
		{"erased after a conflict", []string{"new", ""}, "theirs"},
		{"erased twice", []string{"", ""}, "theirs"},
		{"replaced after a conflict", []string{"", "new"}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := newFixture(t)
			must.Get(f.Remove([]string{"/app/b"}, ops.RemoveOptions{Recursive: true}))(t)

			results := test.results
			must.Get(f.Update("/app/a", func([]byte) ([]byte, error) {
				result := results[0]
				results = results[1:]
				if len(results) > 0 {
					must.Get(f.conn.Set(t.Context(), "/app/a", []byte("theirs"), ops.Any))(t)
				}
				return []byte(result), nil
			}))(t)

			if test.want == "" {
				assert.Len(t, must.Get(f.Journal.List())(t), 1, "journal entries")
				assert.ErrorContains(t, f.undoLast(journal.UndoOptions{}), "cannot be undone", "undo of the update")
				return
			}

			require.NoError(t, f.undoLast(journal.UndoOptions{}), "undo of the update")
			f.assertValue("/app/a", test.want)
			require.NoError(t, f.undoLast(journal.UndoOptions{}), "undo of the earlier removal")
			f.assertValue("/app/b", "2")
		})
	}
}

func TestPromptSaysThatEphemeralZnodesCannotBeRestored(t *testing.T) {
	f := newFixture(t)
	f.answerWith(func() error { return errDeclined })

	require.ErrorIs(t, f.removeApp(), errDeclined, "Remove /app")
	assert.NotContains(t, f.questions[0], "ephemeral", "prompt for persistent znodes")

	must.Get(f.conn.Create(t.Context(), "/app/owner", nil, ops.CreateOptions{Ephemeral: true}))(t)
	require.ErrorIs(t, f.removeApp(), errDeclined, "Remove /app")
	assert.Contains(t, f.questions[1], "undo cannot restore them", "prompt for a subtree with an ephemeral znode")
}

func TestEphemeralZnodeThatRemainsIsNotRecordedAsLost(t *testing.T) {
	f := newFixture(t)
	must.Get(f.conn.Create(t.Context(), "/app/b/owner", nil, ops.CreateOptions{Ephemeral: true}))(t)
	noDelete := []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermAll &^ wire.PermDelete}}
	must.Get(f.conn.SetACL(t.Context(), "/app/b", noDelete, ops.Any))(t)

	require.ErrorIs(t, f.removeApp(), ops.ErrNoAuth, "Remove /app")
	must.Get(f.conn.SetACL(t.Context(), "/app/b", wire.WorldACL(), ops.Any))(t)

	removal := must.Get(f.Journal.Last(f.Ensemble.Servers))(t)
	assert.False(t, removal.Ephemerals, "Entry.Ephemerals")
}

func TestScriptedWritesDoNotEvictTypedWrite(t *testing.T) {
	f := newFixture(t)
	f.Attended, f.Typed = true, true
	must.Get(f.Set("/app/a", []byte("typed"), ops.Any, false))(t)
	typed := must.Get(f.Journal.Last(f.Ensemble.Servers))(t)

	f.Typed = false
	for range 100 {
		must.Get(f.Set("/app/b", []byte("scripted"), ops.Any, false))(t)
	}

	_, err := f.Undo(typed, nil, journal.UndoOptions{})
	require.NoError(t, err, "undoing the typed write")
	f.assertValue("/app/a", "1")
}

// "edit" asks before it opens the editor, and writes afterwards.
func TestEarlyConfirmationCoversLaterWrite(t *testing.T) {
	f := newFixture(t)
	f.Ensemble.Protected = true
	f.answerWith(func() error { return nil })
	require.NoError(t, f.Admit())
	must.Get(f.Set("/app/a", []byte("new"), ops.Any, false))(t)
	assert.Len(t, f.questions, 1, "confirmation prompts")
}
