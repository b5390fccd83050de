package mutation

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/journal"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fixture is a gate to servers that have /app/a and /app/b.
type fixture struct {
	*Gate

	t         *testing.T
	conn      *ops.Conn
	questions []string
}

func newFixture(t *testing.T) *fixture {
	servers := clustertest.Start(t, 1)
	f := &fixture{t: t, conn: clustertest.Dial(t, servers)}
	f.Gate = &Gate{
		Command: "rm", Ensemble: Ensemble{Servers: servers, Name: "context prod"}, Journal: journal.New(t.TempDir()),
		Notice: func(string) {}, Warn: func(string) {}, Progress: NoProgress, Do: func(work Work) error { return work(t.Context(), f.conn) },
	}
	f.create("/app/a", "1")
	f.create("/app/b", "2")
	return f
}

func (f *fixture) create(path, value string) {
	_, err := f.conn.Create(f.t.Context(), path, []byte(value), ops.CreateOptions{Parents: true})
	must(f.t, err)
}

// answerWith gives the gate a terminal.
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

// want checks the value of a znode; "" stands for no znode.
func (f *fixture) want(path, value string) {
	f.t.Helper()
	if data, _, err := f.conn.Get(f.t.Context(), path); string(data) != value || (value == "") != errors.Is(err, ops.ErrNoNode) {
		f.t.Errorf("%s: %q, %v; want %q", path, data, err, value)
	}
}

var errDeclined = errors.New("no")

func TestGuardsRefuseBeforeAnyWrite(t *testing.T) {
	f := newFixture(t)
	f.Ensemble.ReadOnly, f.Confirmed = true, true
	if err := f.removeApp(); !errors.Is(err, ErrReadOnly) {
		t.Errorf("read-only: %v", err)
	}
	f.Ensemble.ReadOnly, f.Confirmed, f.Ensemble.Protected = false, false, true
	if err := f.removeApp(); !errors.Is(err, ErrProtected) {
		t.Errorf("protected: %v", err)
	}
	f.answerWith(func() error { return errDeclined })
	if err := f.removeApp(); !errors.Is(err, errDeclined) || f.questions[0] != "rm deletes /app (3 znodes) from the protected context prod." {
		t.Errorf("declined: %v, %q", err, f.questions)
	}
	f.want("/app/a", "1")
	if entries, err := f.Journal.List(); err != nil || len(entries) > 0 {
		t.Errorf("the journal has %v, %v", entries, err)
	}
}

func TestUndoRestoresWhatWasWrittenDuringTheQuestion(t *testing.T) {
	f := newFixture(t)
	f.answerWith(func() error {
		f.create("/app/c", "3")
		return nil
	})
	must(t, f.removeApp())
	f.want("/app/c", "")
	must(t, f.undoLast(journal.UndoOptions{}))
	f.want("/app/c", "3")
	if len(f.questions) != 1 {
		t.Errorf("questions: %q", f.questions)
	}
}

func TestUnsavedChangeStopsUndoUnlessItWasRefused(t *testing.T) {
	f := newFixture(t)
	must(t, f.removeApp())
	mark, err := f.Unsaved()
	must(t, err)
	if _, stopped := errors.AsType[*journal.UnsavedError](f.undoLast(journal.UndoOptions{})); !stopped {
		t.Error("undo has passed the mark")
	}
	mark.Done(ops.ErrNoAuth)
	must(t, f.undoLast(journal.UndoOptions{}))
	f.want("/app/a", "1")
}

func TestQuestionSaysThatTheJournalCannotBeWritten(t *testing.T) {
	f := newFixture(t)
	file := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(file, nil, 0o600))
	f.Journal = journal.New(file)
	f.answerWith(func() error { return errDeclined })
	if err := f.removeApp(); !errors.Is(err, errDeclined) || !strings.Contains(f.questions[0], "This cannot be undone") {
		t.Errorf("%v, %q", err, f.questions)
	}
}

func TestUndoOfAPartLeavesTheRestToUndo(t *testing.T) {
	f := newFixture(t)
	must(t, f.removeApp())
	removal, err := f.Journal.Last(f.Ensemble.Servers)
	must(t, err)
	_, err = f.Undo(removal, nil, journal.UndoOptions{Part: "/app/a"})
	must(t, err)
	f.want("/app/a", "1")
	f.want("/app/b", "")
	if _, err := f.Undo(removal, nil, journal.UndoOptions{Part: "/ap"}); !errors.Is(err, ops.ErrNoNode) {
		t.Errorf("a path that the command has not changed: %v", err)
	}
	_, err = f.Undo(removal, nil, journal.UndoOptions{})
	must(t, err)
	f.want("/app/b", "2")
}
