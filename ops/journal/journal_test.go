package journal_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/journal"
	"github.com/zooctl/zooctl/ops/wire"
)

func must[T any](v T, err error) func(t *testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// start returns a session with an identity, which deletes all znodes at the end.
func start(t *testing.T) *ops.Conn {
	t.Helper()
	servers := clustertest.Start(t, 1)
	c := must(ops.Dial(t.Context(), ops.Config{
		Servers: strings.Split(servers, ","), Auth: []ops.Auth{{Scheme: "digest", Data: []byte("alice:secret")}}, ConnectTimeout: clustertest.Patience,
	}))(t)
	t.Cleanup(func() {
		ctx := context.Background() // that of the test has ended
		if _, err := c.Remove(ctx, "/t", ops.RemoveOptions{Recursive: true}); err != nil && !errors.Is(err, ops.ErrNoNode) {
			t.Error(err)
		}
		_ = c.Close()
	})
	return c
}

func export(t *testing.T, c *ops.Conn) string {
	t.Helper()
	var b bytes.Buffer
	must(backup.Export(t.Context(), c, "/t", &b, backup.ExportOptions{}))(t)
	return history.ReplaceAllString(b.String(), "")
}

// history matches the fields of an export that an undo does not turn back.
var history = regexp.MustCompile(`,"(sequence|version)":\w+`)

// change is a random change of the tree at /t, as a command does it: saved first.
func change(t *testing.T, c *ops.Conn, j journal.Journal, rng *rand.Rand) journal.Entry {
	t.Helper()
	ctx := t.Context()
	all := must(c.List(ctx, []string{"/t"}, ops.ListOptions{Recursive: true}))(t)
	lists := [][]wire.ACL{wire.WorldACL(), c.Identities(), {{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}, c.Identities()[0]}}
	value := func() []byte {
		return []byte([]string{"", "text\n", "\x00\xff\xfe", strings.Repeat("x", 3000)}[rng.IntN(4)])
	}
	var d journal.Draft
	var do []func() error
	seen := make(map[string]bool)
	for range 1 + rng.IntN(5) {
		path := all[rng.IntN(len(all))].Path
		if seen[path] {
			continue
		}
		seen[path] = true
		old := must(journal.Current(ctx, c, path))(t)[0]
		next := *old
		switch rng.IntN(3) {
		case 0:
			next.Data = value()
			do = append(do, func() error { _, err := c.Set(ctx, path, next.Data, ops.Any); return err })
		case 1:
			next.ACL = lists[rng.IntN(len(lists))]
			do = append(do, func() error { _, err := c.SetACL(ctx, path, next.ACL, ops.Any); return err })
		case 2:
			path += fmt.Sprintf("/new%d", rng.Uint32())
			old, next.Data, next.ACL = nil, value(), lists[rng.IntN(len(lists))]
			do = append(do, func() error { _, err := c.Create(ctx, path, next.Data, ops.CreateOptions{ACL: next.ACL}); return err })
		}
		d.Add(journal.Change{Path: path, Old: old, New: &journal.State{Data: next.Data, ACL: next.ACL}})
	}
	if len(all) > 20 { // a whole subtree
		do, d = nil, journal.Draft{}
		path := all[rng.IntN(len(all))].Path
		if err := d.AddRemoval(ctx, c, path); err != nil {
			t.Fatal(err)
		}
		do = append(do, func() error { _, err := c.Remove(ctx, path, ops.RemoveOptions{Recursive: true}); return err })
	}
	e := must(j.Save(journal.Entry{Command: "random"}, &d))(t)
	for _, f := range do {
		if err := f(); err != nil {
			t.Fatal(err)
		}
	}
	return e
}

func TestUndoRestoresBytesAndACLs(t *testing.T) {
	seed := uint64(clustertest.EnvInt(t, "UNDO_SEED", 1))
	rng := rand.New(rand.NewPCG(seed, 0))
	c, j, ctx := start(t), journal.New(filepath.Join(t.TempDir(), "undo")), t.Context()
	for _, path := range []string{"/t", "/t/a", "/t/b", "/t/a/c"} {
		must(c.Create(ctx, path, []byte(path), ops.CreateOptions{ACL: c.Identities()}))(t)
	}
	var before []string
	var entries []journal.Entry
	for range 40 {
		before = append(before, export(t, c))
		entries = append(entries, change(t, c, j, rng))
	}
	last := export(t, c)
	for i := len(entries) - 1; i >= 0; i-- {
		steps := must(j.Undo(ctx, c, entries[i].ID, false))(t)
		if got := export(t, c); got != before[i] {
			t.Fatalf("seed %d, entry %d, %v:\n%s\nwant\n%s", seed, entries[i].ID, steps, got, before[i])
		}
	}
	// The undoing can be undone.
	for _, e := range must(j.List())(t) {
		if e.Undoes != 0 {
			must(j.Undo(ctx, c, e.ID, false))(t)
		}
	}
	if got := export(t, c); got != last {
		t.Errorf("seed %d: got\n%s\nwant\n%s", seed, got, last)
	}
}

func TestNothingIsUndoneIfAZnodeHasChangedSince(t *testing.T) {
	c, j, ctx := start(t), journal.New(t.TempDir()), t.Context()
	for _, path := range []string{"/t", "/t/gone", "/t/set"} {
		must(c.Create(ctx, path, []byte("old"), ops.CreateOptions{}))(t)
	}
	paths := []string{"/t/gone", "/t/set", "/t/new"}
	old := must(journal.Current(ctx, c, paths...))(t)
	next := &journal.State{Data: []byte("new"), ACL: wire.WorldACL()}
	var d journal.Draft
	for i, state := range []*journal.State{nil, next, next} {
		d.Add(journal.Change{Path: paths[i], Old: old[i], New: state})
	}
	e := must(j.Save(journal.Entry{}, &d))(t)
	if err := c.Delete(ctx, "/t/gone", ops.Any); err != nil {
		t.Fatal(err)
	}
	must(c.Set(ctx, "/t/set", next.Data, ops.Any))(t)
	must(c.Create(ctx, "/t/new", next.Data, ops.CreateOptions{}))(t)

	for _, other := range []struct {
		path     string
		do, back func() error
	}{
		{"/t/gone", func() error { _, err := c.Create(ctx, "/t/gone", []byte("other"), ops.CreateOptions{}); return err }, func() error { return c.Delete(ctx, "/t/gone", ops.Any) }},
		{"/t/set", func() error { _, err := c.Set(ctx, "/t/set", []byte("other"), ops.Any); return err }, func() error { _, err := c.Set(ctx, "/t/set", next.Data, ops.Any); return err }},
		{"/t/set", func() error { _, err := c.SetACL(ctx, "/t/set", c.Identities(), ops.Any); return err }, func() error { _, err := c.SetACL(ctx, "/t/set", wire.WorldACL(), ops.Any); return err }},
		{"/t/new/child", func() error { _, err := c.Create(ctx, "/t/new/child", nil, ops.CreateOptions{}); return err }, func() error { return c.Delete(ctx, "/t/new/child", ops.Any) }},
	} {
		if err := other.do(); err != nil {
			t.Fatal(err)
		}
		before := c.Seen()
		_, err := j.Undo(ctx, c, e.ID, false)
		changed, ok := errors.AsType[*journal.ChangedError](err)
		if !ok || changed.Path != other.path || !errors.Is(err, ops.ErrBadVersion) || c.Seen() != before {
			t.Errorf("%s: %v", other.path, err)
		}
		if err := other.back(); err != nil {
			t.Fatal(err)
		}
	}

	// What is as it was before the command needs no undoing.
	if err := c.Delete(ctx, "/t/new", ops.Any); err != nil {
		t.Fatal(err)
	}
	if steps, err := j.Undo(ctx, c, e.ID, false); err != nil || len(steps) != 2 {
		t.Errorf("%v %v", steps, err)
	}
}

func TestOnlyTheOwnerReadsTheJournal(t *testing.T) {
	testkind.Unix(t, "file modes")
	dir := filepath.Join(t.TempDir(), "state", "undo")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	e := must(journal.New(dir).Save(journal.Entry{Command: "rm"}, &journal.Draft{}))(t)
	for name, want := range map[string]os.FileMode{dir: 0o700, filepath.Join(dir, fmt.Sprint(e.ID)): 0o600} {
		if info := must(os.Stat(name))(t); info.Mode().Perm() != want {
			t.Errorf("%s has mode %o", name, info.Mode().Perm())
		}
	}
}

func TestWhatIsTooMuchCannotBeUndone(t *testing.T) {
	var d journal.Draft
	state := &journal.State{Data: make([]byte, 1<<20), ACL: wire.WorldACL()}
	for i := range 64 {
		d.Add(journal.Change{Path: fmt.Sprint("/a", i), Old: state})
	}
	if d.Err() != nil {
		t.Fatal(d.Err())
	}
	d.Add(journal.Change{Path: "/a", Old: state})
	if _, err := journal.New(t.TempDir()).Save(journal.Entry{}, &d); !errors.Is(err, journal.ErrTooMuch) {
		t.Error(err)
	}
}

func TestUndoRestoresDataBehindAReadOnlyACL(t *testing.T) {
	c, ctx, j := start(t), t.Context(), journal.New(t.TempDir())
	readOnly := []wire.ACL{{Perms: wire.PermRead | wire.PermAdmin, Scheme: "world", ID: "anyone"}}
	must(c.Create(ctx, "/t", []byte("old"), ops.CreateOptions{ACL: readOnly}))(t)
	before := export(t, c)
	var d journal.Draft
	d.Add(journal.Change{Path: "/t", Old: must(journal.Current(ctx, c, "/t"))(t)[0], New: &journal.State{Data: []byte("new"), ACL: wire.WorldACL()}})
	entry := must(j.Save(journal.Entry{}, &d))(t)
	must(c.SetACL(ctx, "/t", wire.WorldACL(), ops.Any))(t)
	must(c.Set(ctx, "/t", []byte("new"), ops.Any))(t)
	must(j.Undo(ctx, c, entry.ID, false))(t)
	if got := export(t, c); got != before {
		t.Error(firstDifference(got, before))
	}
}

func TestInterruptedImportCanBeUndone(t *testing.T) {
	c, ctx, j := start(t), t.Context(), journal.New(t.TempDir())
	final := []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}
	var d journal.Draft
	d.Add(journal.Change{Path: "/t", New: &journal.State{ACL: final}})
	entry := must(j.Save(journal.Entry{}, &d))(t)
	must(c.Create(ctx, "/t", nil, ops.CreateOptions{ACL: backup.Temporary(c.Identities(), final)}))(t)
	must(j.Undo(ctx, c, entry.ID, false))(t)
	if _, exists, err := c.Exists(ctx, "/t"); exists || err != nil {
		t.Error(exists, err)
	}
}
