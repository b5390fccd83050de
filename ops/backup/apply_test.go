package backup_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// exact holds the import options that overwrite and delete znodes until /r equals the imported tree.
var exact = backup.ImportOptions{Path: "/r", Overwrite: true, Prune: true}

// mutate changes, deletes and creates znodes below /r at random.
func mutate(t *testing.T, c *ops.Conn, rng *rand.Rand, size int) {
	t.Helper()
	ctx := t.Context()
	top, err := c.Walk(ctx, "/r", ops.WalkOptions{})
	require.NoError(t, err)

	for i, e := range top.Flat() {
		switch rng.IntN(12) {
		case 0:
			_, err = c.Set(ctx, e.Path, []byte(strings.Repeat(fmt.Sprint(i), size)), ops.Any)
		case 1:
			_, err = c.SetACL(ctx, e.Path, c.Identities(), ops.Any)
		case 2:
			_, err = c.Remove(ctx, e.Path, ops.RemoveOptions{Recursive: true})
		case 3:
			_, err = c.Create(ctx, e.Path+"/new", []byte(strings.Repeat("n", size)), ops.CreateOptions{})
		}
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			require.ErrorIs(t, err, ops.ErrNodeExists, "random change of %s", e.Path)
		}
	}
}

// assertMatchesTree checks that the subtree /r on the server equals the given backup. Importing the backup must require
// no changes, and backup.Diff must find no differences.
func assertMatchesTree(t *testing.T, c *ops.Conn, tree backup.Tree) {
	t.Helper()
	plan, err := backup.NewPlan(t.Context(), c, tree, exact)
	require.NoError(t, err)
	n := plan.Counts()
	assert.Equal(t, backup.Counts{backup.Keep: n[backup.Keep]}, n, "planned actions after Apply")
	for d, err := range backup.Diff(t.Context(), tree, &backup.Subtree{Conn: c, Path: "/r"}, backup.Ignore{}, nil) {
		t.Fatalf("Diff returned %+v, %v; want no differences", d, err)
	}
}

func TestRestoringBackupRevertsAllChanges(t *testing.T) {
	testkind.Slow(t)

	seed := uint64(testzk.EnvInt(t, "BACKUP_SEED", 1))
	rng := rand.New(rand.NewPCG(seed, 1))
	_, c := startWithAuth(t, alice)
	randomTree(t, c, rng, 300)

	file, err := backup.OpenFile(bytes.NewReader(export(t, c, "/r", backup.ExportOptions{})))
	require.NoError(t, err)

	dir := filepath.Join(t.TempDir(), "f")
	must.Get(backup.WriteFolder(t.Context(), dir, file, nil))(t)
	f, err := backup.OpenFolder(dir, backup.FolderOptions{})
	require.NoError(t, err)
	defer f.Close()

	for range 3 {
		for _, tree := range []backup.Tree{file, f} {
			mutate(t, c, rng, 1)
			n, err := backup.Apply(t.Context(), c, tree, exact)
			require.NoError(t, err, "Apply, seed %d", seed)
			require.NotZero(t, n[backup.Create]+n[backup.Change]+n[backup.Delete], "Apply, seed %d: znodes created, changed or deleted", seed)
			assertMatchesTree(t, c, tree)
		}
	}
}

// The test cancels each import attempt at its second write, as if the program had been killed.
func TestRepeatedlyInterruptedImportEventuallyRestoresTheWholeTree(t *testing.T) {
	testkind.Slow(t)

	rng := rand.New(rand.NewPCG(2, 0))
	servers, c := startWithAuth(t, alice)
	randomTree(t, c, rng, 100)
	for range 3 {
		mutate(t, c, rng, 120<<10)
	}

	file, err := backup.OpenFile(bytes.NewReader(export(t, c, "/r", backup.ExportOptions{})))
	require.NoError(t, err)
	for range 3 {
		mutate(t, c, rng, 120<<10)
	}

	proxy := wiretest.NewProxy(t, servers)
	attempts := 1
	for !applyUntilSecondWrite(t, proxy, file) {
		attempts++
	}
	t.Logf("%d attempts", attempts)

	assert.GreaterOrEqual(t, attempts, 5, "attempts needed; too few means that Apply was hardly interrupted")
	assertMatchesTree(t, c, file)
}

// applyUntilSecondWrite imports tree, but cancels the import at the second write request. It reports whether the
// import succeeded.
func applyUntilSecondWrite(t *testing.T, proxy *wiretest.Proxy, tree backup.Tree) bool {
	t.Helper()
	c := dial(t, proxy.Addr, alice)
	ctx, kill := context.WithCancel(t.Context())
	killed := make(chan struct{})

	first, freeFirst := holdNextWrite(proxy)
	go func() { // the goroutine exits when ctx is cancelled
		defer close(killed)
		defer freeFirst()
		select {
		case <-first:
		case <-ctx.Done():
			return
		}
		second, free := holdNextWrite(proxy)
		defer free()
		freeFirst()
		select {
		case <-second:
			kill()
		case <-ctx.Done():
		}
	}()

	_, err := backup.Apply(ctx, c, tree, exact)
	_ = c.Close()
	kill()
	<-killed
	return err == nil
}

// holdNextWrite makes the proxy delay the next write request until the returned function "free" is called.
func holdNextWrite(proxy *wiretest.Proxy) (caught <-chan struct{}, free func()) {
	caughtOne := make(chan struct{}, 5)
	var all []func()
	freed := make(chan struct{})

	for _, op := range []wire.Op{wire.OpMulti, wire.OpCreate, wire.OpSetData, wire.OpSetACL, wire.OpDelete} {
		got, free := proxy.Catch(op)
		all = append(all, free)
		go func() {
			select {
			case <-got:
				caughtOne <- struct{}{}
			case <-freed:
			}
		}()
	}

	return caughtOne, sync.OnceFunc(func() {
		close(freed)
		for _, free := range all {
			free()
		}
	})
}

func TestImportReportsConflictInsteadOfOverwritingConcurrentWrites(t *testing.T) {
	servers, c := startWithAuth(t, alice)
	for _, path := range []string{"/r", "/r/a", "/r/b", "/r/c"} {
		create(t, c, path, "wanted")
	}
	ctx := t.Context()
	file, err := backup.OpenFile(bytes.NewReader(export(t, c, "/r", backup.ExportOptions{})))
	require.NoError(t, err)

	for _, path := range []string{"/r/a", "/r/b"} {
		must.Get(c.Set(ctx, path, []byte("old"), ops.Any))(t)
	}
	create(t, c, "/r/extra", "old")

	plan, err := backup.NewPlan(ctx, dial(t, servers, alice), file, exact)
	require.NoError(t, err)
	must.Get(c.Set(ctx, "/r/b", []byte("theirs"), ops.Any))(t)

	err = plan.Run(ctx)
	assert.ErrorIs(t, err, backup.ErrConflict, "Run error after a concurrent write to /r/b")
	assert.ErrorContains(t, err, "/r/b", "Run error after a concurrent write to /r/b")
	for path, want := range map[string]string{"/r/b": "theirs", "/r/extra": "old"} {
		data, _, err := c.Get(ctx, path)
		assert.NoError(t, err, "Get, %s", path)
		assert.Equal(t, want, string(data), "Get, %s", path)
	}

	// The import deletes znodes that are missing from the backup. If such a znode is modified after the import was
	// planned, the import must report a conflict instead of deleting the znode.
	plan, err = backup.NewPlan(ctx, c, file, exact)
	require.NoError(t, err)
	must.Get(c.Set(ctx, "/r/extra", []byte("theirs"), ops.Any))(t)
	err = plan.Run(ctx)
	assert.ErrorIs(t, err, backup.ErrConflict, "Run error after a concurrent write to a znode to be pruned")
	assert.ErrorContains(t, err, "/r/extra", "Run error after a concurrent write to a znode to be pruned")

	must.Get(backup.Apply(ctx, c, file, exact))(t)
	assertMatchesTree(t, c, file)
}

// The Prune option deletes znodes that are missing from the backup, but must keep ephemeral znodes and their parents.
func TestImportDoesNotDeleteEphemeralZnodes(t *testing.T) {
	_, c := startWithAuth(t, alice)
	must.Get(c.Create(t.Context(), "/r/locks/holder", nil, ops.CreateOptions{Parents: true, Ephemeral: true}))(t)
	create(t, c, "/r/extra", "")
	must.Get(backup.Apply(t.Context(), c, treeOf(t, "path: /r", "path: /r/config"), exact))(t)
	assert.ElementsMatch(t, []string{"config", "locks"}, clustertest.Children(t, c, "/r"), "children of /r after pruning")
	assert.Equal(t, []string{"holder"}, clustertest.Children(t, c, "/r/locks"), "children of /r/locks after pruning")
}

func TestConcurrentImportsOfTheSameBackupBothSucceed(t *testing.T) {
	testkind.Slow(t)

	rng := rand.New(rand.NewPCG(3, 0))
	servers, c := startWithAuth(t, alice)
	randomTree(t, c, rng, 200)
	file := export(t, c, "/r", backup.ExportOptions{})

	for range 5 {
		mutate(t, c, rng, 1)
		done := make(chan error)
		for range 2 {
			other := dial(t, servers, alice)
			go func() {
				tree, err := backup.OpenFile(bytes.NewReader(file))
				if err == nil {
					_, err = backup.Apply(t.Context(), other, tree, exact)
				}
				done <- err
			}()
		}

		for range 2 {
			require.NoError(t, <-done)
		}
		tree, err := backup.OpenFile(bytes.NewReader(file))
		require.NoError(t, err)
		assertMatchesTree(t, c, tree)
	}
}

// The test edits the backup after NewPlan has computed the changes, but before they are applied.
func TestImportFailsIfBackupIsEditedMidway(t *testing.T) {
	_, c := startWithAuth(t, alice)
	dir := t.TempDir()
	edit := func(text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "a"), []byte(text), 0o600))
	}
	edit("reviewed")

	f, err := backup.OpenFolder(dir, backup.FolderOptions{Root: "/r"})
	require.NoError(t, err)
	defer f.Close()
	plan, err := backup.NewPlan(t.Context(), c, f, exact)
	require.NoError(t, err)

	edit("other")
	assert.ErrorIs(t, plan.Run(t.Context()), backup.ErrEdited, "Run error after the source file was edited")

	_, exists, err := c.Exists(t.Context(), "/r/a")
	assert.NoError(t, err, "Exists /r/a")
	assert.False(t, exists, "Exists /r/a")
}

func TestImportSucceedsForManyZnodesWithLongPathsOrLongACLs(t *testing.T) {
	testkind.Slow(t)

	acl := "'world:anyone:cdrwa'"
	for i := range 30 {
		acl += fmt.Sprintf(", 'digest:user%d:RYbu6l5aZwqon8VWmkcGvezdzfc=:r'", i)
	}

	for name, record := range map[string]string{
		"paths": "path: /r/%04d" + strings.Repeat("x", 1200),
		"ACLs":  "{path: /r/%04d, acl: [" + acl + "]}",
	} {
		t.Run(name, func(t *testing.T) {
			_, c := startWithAuth(t, alice)
			records := []string{"path: /r"}
			for i := range 900 {
				records = append(records, fmt.Sprintf(record, i))
			}

			n, err := backup.Apply(t.Context(), c, treeOf(t, records...), exact)
			require.NoError(t, err, "Apply")
			require.Equal(t, len(records), n[backup.Create], "Apply: znodes created")
			assert.Equal(t, len(records)-1, must.Get(c.Count(t.Context(), "/r"))(t), "Count /r after Apply")
		})
	}
}

// treeOf builds a backup of the subtree /r. Each record is a YAML document that describes one znode.
func treeOf(t *testing.T, records ...string) backup.Tree {
	t.Helper()
	file, err := backup.OpenFile(strings.NewReader("format: zooctl-export/1\nroot: /r\n---\n" + strings.Join(records, "\n---\n") + "\n---\nend: 0\n"))
	require.NoError(t, err)
	return file
}

func TestImportDoesNotCreateParentZnodeTwiceIfTheReplyIsLost(t *testing.T) {
	servers, _ := startWithAuth(t, alice)
	proxy := wiretest.NewProxy(t, servers)
	c := dial(t, proxy.Addr, alice)
	proxy.CutReply(wire.OpCreate)
	must.Get(backup.Apply(t.Context(), c, treeOf(t, "path: /r", "path: /r/a"), backup.ImportOptions{Path: "/parent/r"}))(t)
	assert.Equal(t, 1, proxy.Peek()[wire.OpCreate], "number of create requests") // only /parent needs a create request; the imported znodes are created in a multi request
}
