package journal_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// start starts a server and returns an authenticated session. It deletes /t when the test finishes.
func start(t *testing.T) *ops.Conn {
	t.Helper()
	servers := clustertest.Start(t, 1)
	c := must.Get(ops.Dial(t.Context(), ops.Config{
		Servers: strings.Split(servers, ","), SessionTimeout: testwait.SessionTimeout, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("alice:secret")}}, ConnectTimeout: testwait.Timeout,
	}))(t)

	t.Cleanup(func() {
		ctx := context.Background() // t.Context is already cancelled when cleanups run
		_, err := c.Remove(ctx, "/t", ops.RemoveOptions{Recursive: true})
		if err != nil {
			assert.ErrorIs(t, err, ops.ErrNoNode, "Remove /t")
		}
		_ = c.Close()
	})
	return c
}

func export(t *testing.T, c *ops.Conn) string {
	t.Helper()
	var b bytes.Buffer
	must.Get(backup.Export(t.Context(), c, "/t", &b, backup.ExportOptions{}))(t)
	return counterFields.ReplaceAllString(b.String(), "")
}

// counterFields matches the sequence and version numbers in a JSON export. Undoing a change does not reset these
// numbers.
var counterFields = regexp.MustCompile(`,"(sequence|version)":\w+`)

// applyRandomChange records a random change below /t in the undo journal and then applies the change.
func applyRandomChange(t *testing.T, c *ops.Conn, j journal.Journal, rng *rand.Rand) journal.Entry {
	t.Helper()
	ctx := t.Context()
	all := must.Get(c.List(ctx, []string{"/t"}, ops.ListOptions{Recursive: true}))(t)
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

		old := must.Get(journal.Current(ctx, c, path))(t)[0]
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

	if len(all) > 20 { // once the tree is large, discard the planned changes and delete a random subtree
		do, d = nil, journal.Draft{}
		path := all[rng.IntN(len(all))].Path
		require.NoError(t, d.AddRemoval(ctx, c, path))
		do = append(do, func() error { _, err := c.Remove(ctx, path, ops.RemoveOptions{Recursive: true}); return err })
	}

	e := must.Get(j.Save(journal.Entry{Command: "random"}, &d))(t)
	for _, f := range do {
		require.NoError(t, f())
	}
	return e
}

func TestUndoRestoresZnodeDataAndACLsAfterRandomChanges(t *testing.T) {
	seed := uint64(testzk.EnvInt(t, "UNDO_SEED", 1))
	rng := rand.New(rand.NewPCG(seed, 0))
	c, j, ctx := start(t), journal.New(filepath.Join(t.TempDir(), "undo")), t.Context()
	for _, path := range []string{"/t", "/t/a", "/t/b", "/t/a/c"} {
		must.Get(c.Create(ctx, path, []byte(path), ops.CreateOptions{ACL: c.Identities()}))(t)
	}

	var before []string
	var entries []journal.Entry
	for range 40 {
		before = append(before, export(t, c))
		entries = append(entries, applyRandomChange(t, c, j, rng))
	}
	last := export(t, c)

	for i, entry := range slices.Backward(entries) {
		steps := must.Get(j.Undo(ctx, c, entry.ID, journal.UndoOptions{}))(t)
		require.Equal(t, before[i], export(t, c), "tree after undoing entry %d with %v, seed %d", entry.ID, steps, seed)
	}

	// An undo can itself be undone.
	for _, e := range must.Get(j.List())(t) {
		if e.Undoes != 0 {
			must.Get(j.Undo(ctx, c, e.ID, journal.UndoOptions{}))(t)
		}
	}
	assert.Equal(t, last, export(t, c), "tree after undoing every undo, seed %d", seed)
}

func TestUndoRefusesToOverwriteLaterChanges(t *testing.T) {
	c, j, ctx := start(t), journal.New(t.TempDir()), t.Context()
	for _, path := range []string{"/t", "/t/gone", "/t/set"} {
		must.Get(c.Create(ctx, path, []byte("old"), ops.CreateOptions{}))(t)
	}

	paths := []string{"/t/gone", "/t/set", "/t/new"}
	old := must.Get(journal.Current(ctx, c, paths...))(t)
	next := &journal.State{Data: []byte("new"), ACL: wire.WorldACL()}
	var d journal.Draft
	for i, state := range []*journal.State{nil, next, next} {
		d.Add(journal.Change{Path: paths[i], Old: old[i], New: state})
	}
	e := must.Get(j.Save(journal.Entry{}, &d))(t)

	require.NoError(t, c.Delete(ctx, "/t/gone", ops.Any))
	must.Get(c.Set(ctx, "/t/set", next.Data, ops.Any))(t)
	must.Get(c.Create(ctx, "/t/new", next.Data, ops.CreateOptions{}))(t)

	for _, other := range []struct {
		path     string
		do, back func() error
	}{
		{"/t/gone", func() error { _, err := c.Create(ctx, "/t/gone", []byte("other"), ops.CreateOptions{}); return err }, func() error { return c.Delete(ctx, "/t/gone", ops.Any) }},
		{"/t/set", func() error { _, err := c.Set(ctx, "/t/set", []byte("other"), ops.Any); return err }, func() error { _, err := c.Set(ctx, "/t/set", next.Data, ops.Any); return err }},
		{"/t/set", func() error { _, err := c.SetACL(ctx, "/t/set", c.Identities(), ops.Any); return err }, func() error { _, err := c.SetACL(ctx, "/t/set", wire.WorldACL(), ops.Any); return err }},
		{"/t/new/child", func() error { _, err := c.Create(ctx, "/t/new/child", nil, ops.CreateOptions{}); return err }, func() error { return c.Delete(ctx, "/t/new/child", ops.Any) }},
	} {
		require.NoError(t, other.do())

		before := c.Seen()
		_, err := j.Undo(ctx, c, e.ID, journal.UndoOptions{})
		var changed *journal.ChangedError
		require.ErrorAs(t, err, &changed, "Undo, %s", other.path)
		assert.Equal(t, other.path, changed.Path, "Undo, %s: Path", other.path)
		assert.ErrorIs(t, err, ops.ErrBadVersion, "Undo, %s", other.path)
		assert.Equal(t, before, c.Seen(), "Undo, %s: last zxid", other.path)

		require.NoError(t, other.back())
	}

	// Undo skips a znode that is already back in its original state.
	require.NoError(t, c.Delete(ctx, "/t/new", ops.Any))
	steps, err := j.Undo(ctx, c, e.ID, journal.UndoOptions{})
	assert.NoError(t, err, "Undo")
	assert.Len(t, steps, 2, "Undo: steps performed")
}

func TestJournalIsReadableOnlyByOwner(t *testing.T) {
	testkind.Unix(t, "file modes")
	dir := filepath.Join(t.TempDir(), "state", "undo")
	require.NoError(t, os.MkdirAll(dir, 0o755))
	e := must.Get(journal.New(dir).Save(journal.Entry{Command: "rm"}, &journal.Draft{}))(t)
	for name, want := range map[string]os.FileMode{dir: 0o700, filepath.Join(dir, fmt.Sprint(e.ID)): 0o600} {
		assert.Equal(t, want, must.Get(os.Stat(name))(t).Mode().Perm(), "mode of %s", name)
	}
}

func TestSavingAnUndoJournalEntryFailsIfItExceedsTheSizeLimit(t *testing.T) {
	var d journal.Draft
	state := &journal.State{Data: make([]byte, 1<<20), ACL: wire.WorldACL()}
	for i := range 64 {
		d.Add(journal.Change{Path: fmt.Sprint("/a", i), Old: state})
	}
	require.NoError(t, d.Err(), "draft at the size limit")
	d.Add(journal.Change{Path: "/a", Old: state})
	_, err := journal.New(t.TempDir()).Save(journal.Entry{}, &d)
	assert.ErrorIs(t, err, journal.ErrTooMuch, "Save error above the size limit")
}

func TestUndoRestoresDataAndReadOnlyACL(t *testing.T) {
	c, ctx, j := start(t), t.Context(), journal.New(t.TempDir())
	readOnly := []wire.ACL{{Perms: wire.PermRead | wire.PermAdmin, Scheme: "world", ID: "anyone"}}
	must.Get(c.Create(ctx, "/t", []byte("old"), ops.CreateOptions{ACL: readOnly}))(t)
	before := export(t, c)

	var d journal.Draft
	d.Add(journal.Change{Path: "/t", Old: must.Get(journal.Current(ctx, c, "/t"))(t)[0], New: &journal.State{Data: []byte("new"), ACL: wire.WorldACL()}})
	entry := must.Get(j.Save(journal.Entry{}, &d))(t)

	must.Get(c.SetACL(ctx, "/t", wire.WorldACL(), ops.Any))(t)
	must.Get(c.Set(ctx, "/t", []byte("new"), ops.Any))(t)

	must.Get(j.Undo(ctx, c, entry.ID, journal.UndoOptions{}))(t)
	assert.Equal(t, before, export(t, c), "tree after Undo")
}

func TestInterruptedImportCanBeUndone(t *testing.T) {
	c, ctx, j := start(t), t.Context(), journal.New(t.TempDir())
	final := []wire.ACL{{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}}
	var d journal.Draft
	d.Add(journal.Change{Path: "/t", New: &journal.State{ACL: final}})
	entry := must.Get(j.Save(journal.Entry{}, &d))(t)

	must.Get(c.Create(ctx, "/t", nil, ops.CreateOptions{ACL: backup.Temporary(c.Identities(), final)}))(t)

	must.Get(j.Undo(ctx, c, entry.ID, journal.UndoOptions{}))(t)
	_, exists, err := c.Exists(ctx, "/t")
	assert.NoError(t, err, "Exists /t")
	assert.False(t, exists, "Exists /t")
}
