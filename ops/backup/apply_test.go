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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/folder"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// exact makes the ensemble exactly like a tree.
var exact = backup.ImportOptions{Path: "/r", Overwrite: true, Prune: true}

// mutate changes, deletes and creates znodes below /r at random.
func mutate(t *testing.T, c *ops.Conn, rng *rand.Rand, size int) {
	t.Helper()
	ctx := t.Context()
	top, err := c.Walk(ctx, "/r", ops.WalkOptions{})
	if err != nil {
		t.Fatal(err)
	}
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
		if err != nil && !errors.Is(err, ops.ErrNoNode) && !errors.Is(err, ops.ErrNodeExists) {
			t.Fatal(err)
		}
	}
}

// mustBeLike checks that a plan has nothing to do, and that nothing differs.
func mustBeLike(t *testing.T, c *ops.Conn, tree backup.Tree) {
	t.Helper()
	plan, err := backup.NewPlan(t.Context(), c, tree, exact)
	if err != nil {
		t.Fatal(err)
	}
	if n := plan.Counts(); n != (backup.Counts{backup.Keep: n[backup.Keep]}) {
		t.Errorf("the plan after an apply: %v", n)
	}
	for d, err := range backup.Diff(t.Context(), tree, &backup.Subtree{Conn: c, Path: "/r"}, backup.Ignore{}, nil) {
		t.Fatalf("%+v %v", d, err)
	}
}

func TestPlanAfterAnApplyIsEmpty(t *testing.T) {
	testkind.Slow(t)
	seed := uint64(clustertest.EnvInt(t, "BACKUP_SEED", 1))
	rng := rand.New(rand.NewPCG(seed, 1))
	_, c := startFor(t, alice)
	randomTree(t, c, rng, 300)
	file, err := backup.OpenFile(bytes.NewReader(export(t, c, "/r", backup.ExportOptions{})))
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "f")
	if _, err := backup.WriteFolder(t.Context(), dir, file, nil); err != nil {
		t.Fatal(err)
	}
	f, err := folder.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for range 3 {
		for _, tree := range []backup.Tree{file, backup.OpenFolder(f, "")} {
			mutate(t, c, rng, 1)
			if n, err := backup.Apply(t.Context(), c, tree, exact); err != nil || n[backup.Create]+n[backup.Change]+n[backup.Delete] == 0 {
				t.Fatalf("seed %d: %v %v", seed, n, err)
			}
			mustBeLike(t, c, tree)
		}
	}
}

// Each attempt ends like a killed program, at its second write.
func TestApplyInterruptedAtEveryWriteReachesTheWantedState(t *testing.T) {
	testkind.Slow(t)
	rng := rand.New(rand.NewPCG(2, 0))
	servers, c := startFor(t, alice)
	randomTree(t, c, rng, 100)
	for range 3 {
		mutate(t, c, rng, 120<<10)
	}
	file, err := backup.OpenFile(bytes.NewReader(export(t, c, "/r", backup.ExportOptions{})))
	if err != nil {
		t.Fatal(err)
	}
	for range 3 {
		mutate(t, c, rng, 120<<10)
	}
	proxy := wiretest.NewProxy(t, servers)
	attempts := 1
	for !appliedAtOnce(t, proxy, file) {
		attempts++
	}
	t.Logf("%d attempts", attempts)
	if attempts < 5 {
		t.Errorf("%d attempts: nothing was tested", attempts)
	}
	mustBeLike(t, c, file)
}

// appliedAtOnce applies a tree, and ends the session at the second write. It returns true if there was
// none.
func appliedAtOnce(t *testing.T, proxy *wiretest.Proxy, tree backup.Tree) bool {
	t.Helper()
	c := dial(t, proxy.Addr, alice)
	ctx, kill := context.WithCancel(t.Context())
	killed := make(chan struct{})
	first, freeFirst := nextWrite(proxy)
	go func() { // ends with ctx
		defer close(killed)
		defer freeFirst()
		select {
		case <-first:
		case <-ctx.Done():
			return
		}
		second, free := nextWrite(proxy)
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

// nextWrite keeps the next write from the server until free is called.
func nextWrite(proxy *wiretest.Proxy) (caught <-chan struct{}, free func()) {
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

func TestApplyKeepsWhatAnotherClientWritesMeanwhile(t *testing.T) {
	servers, c := startFor(t, alice)
	for _, path := range []string{"/r", "/r/a", "/r/b", "/r/c"} {
		create(t, c, path, "wanted")
	}
	ctx := t.Context()
	file, err := backup.OpenFile(bytes.NewReader(export(t, c, "/r", backup.ExportOptions{})))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"/r/a", "/r/b"} {
		if _, err := c.Set(ctx, path, []byte("old"), ops.Any); err != nil {
			t.Fatal(err)
		}
	}
	create(t, c, "/r/extra", "old")
	plan, err := backup.NewPlan(ctx, dial(t, servers, alice), file, exact)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Set(ctx, "/r/b", []byte("theirs"), ops.Any); err != nil {
		t.Fatal(err)
	}
	if err := plan.Run(ctx); !errors.Is(err, backup.ErrConflict) || !strings.Contains(err.Error(), "/r/b") {
		t.Error(err)
	}
	for path, want := range map[string]string{"/r/b": "theirs", "/r/extra": "old"} {
		if data, _, err := c.Get(ctx, path); string(data) != want {
			t.Errorf("%s: %q %v", path, data, err)
		}
	}
	// What the tree does not have is not deleted either if it has changed.
	if plan, err = backup.NewPlan(ctx, c, file, exact); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Set(ctx, "/r/extra", []byte("theirs"), ops.Any); err != nil {
		t.Fatal(err)
	}
	if err := plan.Run(ctx); !errors.Is(err, backup.ErrConflict) || !strings.Contains(err.Error(), "/r/extra") {
		t.Error(err)
	}
	if _, err := backup.Apply(ctx, c, file, exact); err != nil {
		t.Fatal(err)
	}
	mustBeLike(t, c, file)
}

func TestTwoAppliesOfTheSameTreeAtOnceSucceed(t *testing.T) {
	testkind.Slow(t)
	rng := rand.New(rand.NewPCG(3, 0))
	servers, c := startFor(t, alice)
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
			if err := <-done; err != nil {
				t.Fatal(err)
			}
		}
		tree, err := backup.OpenFile(bytes.NewReader(file))
		if err != nil {
			t.Fatal(err)
		}
		mustBeLike(t, c, tree)
	}
}

func TestAFolderThatIsEditedMeanwhileIsNotApplied(t *testing.T) {
	_, c := startFor(t, alice)
	dir := t.TempDir()
	edit := func(text string) {
		if err := os.WriteFile(filepath.Join(dir, "a"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	edit("reviewed")
	f, err := folder.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	plan, err := backup.NewPlan(t.Context(), c, backup.OpenFolder(f, "/r"), exact)
	if err != nil {
		t.Fatal(err)
	}
	edit("other")
	if err := plan.Run(t.Context()); !errors.Is(err, backup.ErrEdited) {
		t.Error(err)
	}
	if _, exists, err := c.Exists(t.Context(), "/r/a"); exists {
		t.Error("it was written", err)
	}
}

func TestLongPathsAndACLsFitIntoTransactions(t *testing.T) {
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
			_, c := startFor(t, alice)
			records := []string{"path: /r"}
			for i := range 900 {
				records = append(records, fmt.Sprintf(record, i))
			}
			if n, err := backup.Apply(t.Context(), c, treeOf(t, records...), exact); err != nil || n[backup.Create] != len(records) {
				t.Fatal(n, err)
			}
			if n, err := c.Count(t.Context(), "/r"); n != len(records)-1 {
				t.Error(n, err)
			}
		})
	}
}

// treeOf returns a file with the root /r and one record for each YAML text.
func treeOf(t *testing.T, records ...string) backup.Tree {
	t.Helper()
	file, err := backup.OpenFile(strings.NewReader("format: zooctl-export/1\nroot: /r\n---\n" + strings.Join(records, "\n---\n") + "\n---\nend: 0\n"))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestParentWithALostAnswerIsNotCreatedAgain(t *testing.T) {
	servers, _ := startFor(t, alice)
	proxy := wiretest.NewProxy(t, servers)
	c := dial(t, proxy.Addr, alice)
	proxy.CutReply(wire.OpCreate)
	if _, err := backup.Apply(t.Context(), c, treeOf(t, "path: /r", "path: /r/a"), backup.ImportOptions{Path: "/parent/r"}); err != nil {
		t.Fatal(err)
	}
	if n := proxy.Peek()[wire.OpCreate]; n != 1 { // the tree itself is a multi
		t.Errorf("%d creates", n)
	}
}
