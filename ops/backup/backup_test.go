package backup_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

var formats = map[string]backup.Format{
	"json": {}, "yaml": {YAML: true}, "json.zst": {Zstd: true}, "yaml.zst": {YAML: true, Zstd: true},
}

var (
	alice = ops.Auth{Scheme: "digest", Data: []byte("alice:secret")}
	bob   = ops.Auth{Scheme: "digest", Data: []byte("bob:other")}
)

func dial(t *testing.T, servers string, who ...ops.Auth) *ops.Conn {
	t.Helper()
	c, err := ops.Dial(t.Context(), ops.Config{Servers: strings.Split(servers, ","), Auth: who, ConnectTimeout: clustertest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// startFor starts a server, and returns it with a session that has the identity. At the end the session
// deletes all znodes: tests may share a server, on which other clients cannot delete them.
func startFor(t *testing.T, who ops.Auth) (servers string, c *ops.Conn) {
	t.Helper()
	servers = clustertest.Start(t, 1)
	c = dial(t, servers, who)
	t.Cleanup(func() {
		ctx := context.Background() // that of the test has ended
		names, _, err := c.Children(ctx, "/")
		for _, name := range names {
			if err == nil && name != "zookeeper" {
				_, err = c.Remove(ctx, "/"+name, ops.RemoveOptions{Recursive: true})
			}
		}
		if err != nil {
			t.Error(err)
		}
	})
	return servers, c
}

func create(t *testing.T, c *ops.Conn, path, data string, acl ...wire.ACL) {
	t.Helper()
	if _, err := c.Create(t.Context(), path, []byte(data), ops.CreateOptions{ACL: acl}); err != nil {
		t.Fatal(err)
	}
}

func export(t *testing.T, c *ops.Conn, path string, o backup.ExportOptions) []byte {
	t.Helper()
	var b bytes.Buffer
	if _, err := backup.Export(t.Context(), c, path, &b, o); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// nodes returns the znodes of a file, whatever its format.
func nodes(t *testing.T, file []byte) (all []backup.Node) {
	t.Helper()
	r, err := backup.NewReader(bytes.NewReader(file))
	if err != nil {
		t.Fatalf("%v\n%s", err, file)
	}
	defer r.Close()
	for {
		n, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all
		}
		if err != nil {
			t.Fatalf("%v\n%s", err, file)
		}
		all = append(all, n)
	}
}

// oddText has what YAML, JSON and editors treat in a special way.
var oddText = []string{
	"", " ", "\n", "\n\n", "a\n", "a\n\n", "\ta", "\n a", " a\n b", "a \nb", "a\r\nb", "a\rb", "\ufeffa", "null", "yes", "0x10", "1e3", "2026-12-18", "~", "{}",
	"[a]", "- a", "a: b", "#a", "a #b", "'a'", `"a"`, `\n`, "%a", "@a", "`a", "---", "---\na", "...\n", "|", ">\n", "a\u2028b", "a\u0085b", "naïve 😀", "\x1b[31m", "\x00", "\xff\xfe",
	"key: value\nlist:\n  - 1\n  - 2\n", `{"a":"<b>&"}`,
}

// randomTree creates a tree below /r that alice can read, and returns how many znodes it has.
func randomTree(t *testing.T, c *ops.Conn, rng *rand.Rand, n int) {
	t.Helper()
	own := c.Identities()
	lists := [][]wire.ACL{
		nil, own, {{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}, own[0]},
		{own[0], {Perms: wire.PermRead | wire.PermWrite, Scheme: "ip", ID: "10.0.0.0/8"}},
		{own[0], {Scheme: "world", ID: "anyone"}}, // without permissions
	}
	paths := []string{"/r"}
	create(t, c, "/r", "root")
	for i := range n {
		name := fmt.Sprintf("%d%s", i, []string{"", " x", "ü", "'", `"`, ": ", "#"}[rng.IntN(7)])
		path := ops.Join(paths[rng.IntN(len(paths))], name)
		data := oddText[rng.IntN(len(oddText))]
		if rng.IntN(2) == 0 {
			data += oddText[rng.IntN(len(oddText))]
		}
		create(t, c, path, data, lists[rng.IntN(len(lists))]...)
		paths = append(paths, path)
	}
}

func TestImportAfterExportIsTheIdentity(t *testing.T) {
	testkind.Slow(t)
	seed := uint64(clustertest.EnvInt(t, "BACKUP_SEED", 1))
	_, c := startFor(t, alice)
	randomTree(t, c, rand.New(rand.NewPCG(seed, 0)), 400)
	want := nodes(t, export(t, c, "/r", backup.ExportOptions{}))
	if len(want) != 401 {
		t.Fatalf("%d znodes", len(want))
	}
	for name, format := range formats {
		t.Run(name, func(t *testing.T) {
			file := export(t, c, "/r", backup.ExportOptions{Format: format})
			for _, o := range []backup.ImportOptions{{}, {Path: "/elsewhere/" + name}} {
				if o.Path == "" {
					if _, err := c.Remove(t.Context(), "/r", ops.RemoveOptions{Recursive: true}); err != nil {
						t.Fatal(err)
					}
				}
				counts, err := backup.Import(t.Context(), c, bytes.NewReader(file), o)
				if err != nil || counts[backup.Create] != len(want) {
					t.Fatalf("%v %v", counts, err)
				}
				if o.Path == "" {
					o.Path = "/r"
				}
				got := nodes(t, export(t, c, o.Path, backup.ExportOptions{}))
				for i := range got {
					got[i].Path = "/r" + strings.TrimPrefix(got[i].Path, o.Path)
				}
				for i := range want {
					if i >= len(got) || !reflect.DeepEqual(got[i], want[i]) {
						t.Fatalf("seed %d: got %+v\nwant %+v", seed, got[min(i, len(got)-1)], want[i])
					}
				}
				if counts, err := backup.Import(t.Context(), c, bytes.NewReader(file), o); err != nil || counts[backup.Keep] != len(want) {
					t.Errorf("again: %v %v", counts, err)
				}
			}
		})
	}
}

func TestNothingChangesIfAZnodeDiffers(t *testing.T) {
	_, c := startFor(t, alice)
	for _, path := range []string{"/a", "/a/b", "/a/c", "/a/d", "/a/e"} {
		create(t, c, path, "old")
	}
	file := export(t, c, "/a", backup.ExportOptions{Format: backup.Format{YAML: true}})
	ctx := t.Context()
	if _, err := c.Remove(ctx, "/a/b", ops.RemoveOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Set(ctx, "/a/c", []byte("new"), ops.Any); err != nil {
		t.Fatal(err)
	}
	if _, err := c.SetACL(ctx, "/a/d", c.Identities(), ops.Any); err != nil {
		t.Fatal(err)
	}
	before := c.Seen()
	counts, err := backup.Import(ctx, c, bytes.NewReader(file), backup.ImportOptions{})
	if !errors.Is(err, ops.ErrNodeExists) || err.Error() != "/a/c and 1 more znode exist and differ from the file" || c.Seen() != before {
		t.Errorf("%v %v", counts, err)
	}
	want := backup.Counts{backup.Keep: 2, backup.Create: 1, backup.Change: 2}
	if counts, err := backup.Import(ctx, c, bytes.NewReader(file), backup.ImportOptions{Overwrite: true, DryRun: true}); err != nil || counts != want || c.Seen() != before {
		t.Errorf("%v %v", counts, err)
	}
	if counts, err := backup.Import(ctx, c, bytes.NewReader(file), backup.ImportOptions{Overwrite: true}); err != nil || counts != want {
		t.Errorf("%v %v", counts, err)
	}
	if again := export(t, c, "/a", backup.ExportOptions{Format: backup.Format{YAML: true}}); !bytes.Equal(again, file) {
		t.Errorf("%s", again)
	}
}

// importedWithin imports a file as bob, and cuts the importer off if it sends more than so many writes.
func importedWithin(t *testing.T, server string, file []byte, writes int, beforeWrite func()) bool {
	t.Helper()
	proxy := wiretest.NewProxy(t, server)
	importer := dial(t, proxy.Addr, bob)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	caught, free := nextWrite(proxy)
	defer func() { free() }()
	done := make(chan error, 1)
	go func() {
		_, err := backup.Import(ctx, importer, bytes.NewReader(file), backup.ImportOptions{})
		done <- err
	}()
	for passed := 0; ; passed++ {
		select {
		case err := <-done:
			if err != nil {
				t.Fatal(err)
			}
			return true
		case <-caught:
		}
		beforeWrite()
		if passed == writes {
			break
		}
		pass := free
		caught, free = nextWrite(proxy)
		pass()
	}
	cancel()
	proxy.Close()
	proxy.Sever()
	if err := <-done; err == nil {
		t.Fatal("the import succeeded without one of its writes")
	}
	// After a sync of the same session, none of its writes can be applied during the next attempt.
	free()
	proxy.Open()
	clustertest.Until(t, "the importer is connected", func() bool { return importer.Sync(t.Context(), "/") == nil })
	_ = importer.Close()
	return false
}

// The importer is bob, whom no ACL in the file mentions. A client without an identity tries to read
// the secrets at each write.
func TestInterruptedImportContinuesAndShowsNoSecret(t *testing.T) {
	testkind.Slow(t)
	servers, c := startFor(t, alice)
	create(t, c, "/s", "", c.Identities()...)
	for i := range 300 {
		create(t, c, fmt.Sprintf("/s/%03d", i), "secret", c.Identities()...)
	}
	create(t, c, "/s/000/deep", "secret", c.Identities()...)
	file := export(t, c, "/s", backup.ExportOptions{})
	want := nodes(t, file)
	if _, err := c.Remove(t.Context(), "/s", ops.RemoveOptions{Recursive: true}); err != nil {
		t.Fatal(err)
	}

	spy := dial(t, servers)
	var paths []string
	for _, n := range want {
		paths = append(paths, n.Path)
	}
	interruptions, denied := 0, 0
	look := func() {
		found, err := spy.ReadAll(t.Context(), paths, ops.Want{Data: true})
		if err != nil {
			t.Fatal(err)
		}
		for i, f := range found {
			if f.Err == nil {
				t.Fatalf("%s is readable: %q", paths[i], f.Data)
			}
			if errors.Is(f.Err, ops.ErrNoAuth) {
				denied++
			}
		}
	}
	for writes := 1; !importedWithin(t, servers, file, writes, look); writes *= 3 {
		interruptions++
		look()
	}
	if interruptions < 2 || denied == 0 {
		t.Errorf("%d interruptions, %d reads denied: nothing was tested", interruptions, denied)
	}
	if got := nodes(t, export(t, c, "/s", backup.ExportOptions{})); !reflect.DeepEqual(got, want) {
		t.Errorf("%d znodes, want %d", len(got), len(want))
	}
}

// writerFunc calls a function when the last znode, /s/b, is written: all znodes were read then.
type writerFunc struct {
	bytes.Buffer

	once func()
}

func (w *writerFunc) Write(p []byte) (int, error) {
	if w.once != nil && bytes.Contains(p, []byte(`"/s/b"`)) {
		w.once()
		w.once = nil
	}
	return w.Buffer.Write(p)
}

func TestStableExportNoticesEveryChange(t *testing.T) {
	_, c := startFor(t, alice)
	for _, path := range []string{"/s", "/s/a", "/s/b"} {
		create(t, c, path, "old")
	}
	ctx := t.Context()
	for name, change := range map[string]func() error{
		"nothing":  func() error { return nil },
		"data":     func() error { _, err := c.Set(ctx, "/s/b", []byte("old"), ops.Any); return err },
		"ACL":      func() error { _, err := c.SetACL(ctx, "/s/b", wire.WorldACL(), ops.Any); return err },
		"children": func() error { _, err := c.Create(ctx, "/s/c", nil, ops.CreateOptions{}); return err },
		"outside":  func() error { _, err := c.Create(ctx, "/other", nil, ops.CreateOptions{}); return err },
	} {
		w := &writerFunc{once: func() {
			if err := change(); err != nil {
				t.Error(err)
			}
		}}
		want := name == "nothing" || name == "outside"
		s, err := backup.Export(ctx, c, "/s", w, backup.ExportOptions{Stable: true})
		if err != nil || s.Stable != want || strings.Contains(w.String(), `"stable":true`) != want {
			t.Errorf("%s: %+v %v\n%s", name, s, err, w.String())
		}
	}
}

// A server hides the hash of a digest from clients without ADMIN permission.
func TestHiddenPasswordHashesAreNotImported(t *testing.T) {
	servers, c := startFor(t, alice)
	create(t, c, "/h", "")
	create(t, c, "/h/a", "x", wire.ACL{Perms: wire.PermRead, Scheme: "world", ID: "anyone"}, c.Identities()[0])
	var b bytes.Buffer
	s, err := backup.Export(t.Context(), dial(t, servers), "/h", &b, backup.ExportOptions{})
	if err != nil || s.Hidden != 1 || !strings.Contains(b.String(), "digest:alice:x:cdrwa") {
		t.Fatalf("the export does not report the hidden hash: %+v %v\n%s", s, err, b.String())
	}
	if counts, err := backup.Import(t.Context(), c, bytes.NewReader(b.Bytes()), backup.ImportOptions{}); err != nil || counts[backup.Keep] != 2 {
		t.Errorf("where it exists: %v %v", counts, err)
	}
	o := backup.ImportOptions{Path: "/new"}
	if _, err := backup.Import(t.Context(), c, bytes.NewReader(b.Bytes()), o); !errors.Is(err, backup.ErrHidden) {
		t.Errorf("%v", err)
	}
	if got := clustertest.Children(t, c, "/"); len(got) != 2 {
		t.Errorf("%v", got)
	}
	o.MapACL = func(acl []wire.ACL) []wire.ACL {
		for i := range acl {
			if acl[i].ID == "alice:x" {
				acl[i] = wire.ACL{Perms: acl[i].Perms, Scheme: "auth"}
			}
		}
		return acl
	}
	if _, err := backup.Import(t.Context(), c, bytes.NewReader(b.Bytes()), o); err != nil {
		t.Fatal(err)
	}
	if acl, _, err := c.ACL(t.Context(), "/new/a"); err != nil || len(acl) != 2 || acl[1] != c.Identities()[0] {
		t.Errorf("%v %v", acl, err)
	}
}

func TestWithoutAnIdentityNoUnreachableParentIsCreated(t *testing.T) {
	servers, c := startFor(t, alice)
	create(t, c, "/l", "", c.Identities()...)
	create(t, c, "/l/a", "")
	file := export(t, c, "/l", backup.ExportOptions{})
	_, err := backup.Import(t.Context(), dial(t, servers), bytes.NewReader(file), backup.ImportOptions{Path: "/new"})
	if !errors.Is(err, backup.ErrLockedOut) || !strings.Contains(err.Error(), "/new:") {
		t.Error(err)
	}
}

func TestWholeEnsembleWithoutTheServersOwnZnodes(t *testing.T) {
	c := dial(t, clustertest.Start(t, 1))
	create(t, c, "/a", "x")
	if _, err := c.Create(t.Context(), "/a/e", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		t.Fatal(err)
	}
	file := export(t, c, "/", backup.ExportOptions{})
	if got := nodes(t, file); len(got) != 2 || got[0].Path != "/" || got[1].Path != "/a" {
		t.Errorf("%+v", got)
	}
	file = export(t, c, "/", backup.ExportOptions{Ephemerals: true})
	if got := nodes(t, file); len(got) != 3 || !got[2].Ephemeral {
		t.Errorf("%+v", got)
	}
	if counts, err := backup.Import(t.Context(), c, bytes.NewReader(file), backup.ImportOptions{Path: "/copy"}); err != nil || counts != (backup.Counts{backup.Create: 2, backup.Ephemeral: 1}) {
		t.Errorf("%v %v", counts, err)
	}
}

// memory is a [backup.Memory] for one process.
type memory map[string]int64

func (m memory) Recall(tree string) int64      { return m[tree] }
func (m memory) Store(tree string, zxid int64) { m[tree] = zxid }

// An import that was killed after its last write has left nothing that the importing identity may read.
func TestAFinishedImportIsRecognized(t *testing.T) {
	servers, c := startFor(t, alice)
	create(t, c, "/s", "", c.Identities()...)
	create(t, c, "/s/a", "secret", c.Identities()...)
	file := export(t, c, "/s", backup.ExportOptions{})
	if _, err := c.Remove(t.Context(), "/s", ops.RemoveOptions{Recursive: true}); err != nil {
		t.Fatal(err)
	}
	importer, known := dial(t, servers, bob), memory{}
	again := func() (backup.Counts, error) {
		return backup.Import(t.Context(), importer, bytes.NewReader(file), backup.ImportOptions{Memory: known})
	}
	if n, err := again(); err != nil || n[backup.Create] != 2 {
		t.Fatalf("%v %v", n, err)
	}
	if _, _, err := importer.Exists(t.Context(), "/s/a"); errors.Is(err, ops.ErrNoAuth) {
		// This server does not tell when a znode was written, so nothing proves that it is unchanged.
		if n, err := again(); err != nil || n != (backup.Counts{backup.Unread: 2}) {
			t.Errorf("%v %v", n, err)
		}
		overwrite := backup.ImportOptions{Memory: known, Overwrite: true}
		if _, err := backup.Import(t.Context(), importer, bytes.NewReader(file), overwrite); !errors.Is(err, ops.ErrNoAuth) {
			t.Errorf("with Overwrite: %v", err)
		}
		return
	}
	if n, err := again(); err != nil || n[backup.Keep] != 2 {
		t.Errorf("%v %v", n, err)
	}
	if _, err := c.Set(t.Context(), "/s/a", []byte("SECRET"), ops.Any); err != nil {
		t.Fatal(err)
	}
	n, err := again()
	unread, ok := errors.AsType[ops.Failures](err)
	if !ok || len(unread) != 1 || unread[0].Path != "/s/a" || n[backup.Keep] != 1 {
		t.Errorf("%v %v", n, err)
	}
}
