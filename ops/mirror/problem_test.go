package mirror_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/mirror"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/ops/wire"
)

// copying is a directory that a test copies /m to.
type copying struct {
	t       *testing.T
	ctx     context.Context
	servers string
	c       *ops.Conn
	dir     string
}

func start(t *testing.T, znodes ...string) copying {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
	t.Cleanup(cancel)
	servers := clustertest.Start(t, 1)
	k := copying{t, ctx, servers, clustertest.Dial(t, servers), filepath.Join(t.TempDir(), "dir")}
	for _, z := range append([]string{"/m"}, znodes...) {
		k.create(z)
	}
	return k
}

func (k copying) must(err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

// create makes a znode whose value is its path.
func (k copying) create(p string) {
	k.t.Helper()
	_, err := k.c.Create(k.ctx, p, []byte(p), ops.CreateOptions{})
	k.must(err)
}

// permit changes what may be done with a znode, until the test ends: the next one deletes it.
func (k copying) permit(path string, perms wire.Perm) {
	k.t.Helper()
	ctx := context.WithoutCancel(k.ctx) // which ends with the test
	set := func(perms wire.Perm) error {
		_, err := k.c.SetACL(ctx, path, []wire.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any)
		return err
	}
	k.must(set(perms))
	k.t.Cleanup(func() {
		if err := set(wire.PermAll); err != nil && !errors.Is(err, ops.ErrNoNode) {
			k.t.Error(err)
		}
	})
}

func (k copying) write(name, text string) {
	k.t.Helper()
	k.must(os.WriteFile(filepath.Join(k.dir, name), []byte(text), 0o600))
}

// open makes the copy, and checks what could not be copied: "FILE: reason".
func (k copying) open(opts mirror.Options, problems ...string) (*watch.Watcher, *mirror.Mirror) {
	k.t.Helper()
	w, err := watch.Open(k.ctx, func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(k.servers, ","), Seen: seen})
	}, watch.Options{Paths: []string{"/m"}, Recursive: true, Values: true})
	k.must(err)
	k.t.Cleanup(w.Close)
	var reported []string
	opts.Report = func(p mirror.Problem) { reported = append(reported, p.File) }
	m, err := mirror.New(w, "/m", k.dir, opts)
	k.must(err)
	k.t.Cleanup(m.Close)
	var got []string
	for _, p := range m.Problems() {
		got = append(got, fmt.Sprintf("%s: %v", p.File, p.Err))
	}
	if fmt.Sprint(got) != fmt.Sprint(problems) || len(reported) != len(got) {
		k.t.Errorf("problems %q, reported %q, want %q", got, reported, problems)
	}
	return w, m
}

func (k copying) expect(want map[string]string) {
	k.t.Helper()
	if got := files(k.t, k.dir); !maps.Equal(got, want) {
		k.t.Errorf("%q, want %q", got, want)
	}
}

// TestKeepsWhatOthersWrote puts files and a directory of others among the copies. They stay, also
// when a znode gets their name, until an exact copy is asked for.
func TestKeepsWhatOthersWrote(t *testing.T) {
	k := start(t, "/m/a", "/m/sub", "/m/sub/b")
	k.open(mirror.Options{})
	k.write("local.conf", "mine")
	k.write("sub/local.conf", "mine")
	k.must(os.Mkdir(filepath.Join(k.dir, "own"), 0o700))
	k.write("own/file", "mine")
	extra, inTheWay := ": "+mirror.ErrExtra.Error(), ": "+mirror.ErrInTheWay.Error()
	w, m := k.open(mirror.Options{}, "local.conf"+extra, "own"+extra, "sub/local.conf"+extra)

	for _, z := range []string{"/m/local.conf", "/m/own", "/m/z"} {
		k.create(z)
	}
	for _, z := range []string{"/m/sub/b", "/m/a"} {
		k.must(k.c.Delete(k.ctx, z, ops.Any))
	}
	for _, ok := w.Get("/m/a"); ok; _, ok = w.Get("/m/a") {
		events, err := w.Next(k.ctx)
		k.must(err)
		k.must(m.Apply(events))
	}
	kept := map[string]string{
		".value": "/m", "local.conf": "mine", "own": "/", "own/file": "mine", "sub": "/", "sub/local.conf": "mine", "z": "/m/z",
	}
	k.expect(kept)
	k.open(mirror.Options{}, "local.conf"+inTheWay, "own"+inTheWay, "own/file"+extra, "sub"+inTheWay, "sub/local.conf"+extra)
	k.expect(kept)
	k.open(mirror.Options{DeleteExtra: true})
	k.expect(map[string]string{".value": "/m", "local.conf": "/m/local.conf", "own": "/m/own", "sub": "/m/sub", "z": "/m/z"})
}

// TestDeniedIsNotDeleted takes away the permission to read znodes that were copied. Their files
// stay until the znodes are deleted.
func TestDeniedIsNotDeleted(t *testing.T) {
	k := start(t, "/m/cert", "/m/sub", "/m/sub/key", "/m/z")
	w, m := k.open(mirror.Options{})
	all := map[string]string{".value": "/m", "cert": "/m/cert", "sub": "/", "sub/.value": "/m/sub", "sub/key": "/m/sub/key", "z": "/m/z"}
	k.expect(all)
	const unreadable = wire.PermAll &^ wire.PermRead
	k.permit("/m/cert", unreadable)
	k.permit("/m/sub", unreadable)
	denied := ": " + ops.ErrNoAuth.Error()
	k.open(mirror.Options{}, "cert"+denied, "sub"+denied)
	k.expect(all)

	// The mirror that has been running all the time hears nothing from the servers.
	k.must(k.c.Delete(k.ctx, "/m/cert", ops.Any))
	for _, ok := w.Get("/m/cert"); ok || w.IsDenied("/m/cert"); _, ok = w.Get("/m/cert") {
		events, err := w.Next(k.ctx)
		k.must(err)
		k.must(m.Apply(events))
	}
	delete(all, "cert")
	k.expect(all)

	// Nothing can be copied where there is no copy yet, and that is no reason to leave out the rest.
	k.dir = filepath.Join(t.TempDir(), "new")
	k.open(mirror.Options{}, "sub"+denied)
	k.expect(map[string]string{".value": "/m", "z": "/m/z"})
}

// TestFolderWithoutList goes on with a directory that a version wrote which kept no list of its
// files.
func TestFolderWithoutList(t *testing.T) {
	k := start(t, "/m/a", "/m/b", "/m/sub", "/m/sub/c")
	k.must(os.MkdirAll(filepath.Join(k.dir, "sub"), 0o700))
	for name, text := range map[string]string{
		".zooctl-mirror": "/m\n", ".value": "/m", "a": "/m/a", "b": "old", "deleted": "since", "sub/.value": "old", "sub/c": "old",
	} {
		k.write(name, text)
	}
	_, m := k.open(mirror.Options{}, "deleted: "+mirror.ErrExtra.Error())
	m.Close()
	now := map[string]string{".value": "/m", "a": "/m/a", "b": "/m/b", "deleted": "since", "sub": "/", "sub/.value": "/m/sub", "sub/c": "/m/sub/c"}
	k.expect(now)
	k.must(k.c.Delete(k.ctx, "/m/a", ops.Any))
	k.open(mirror.Options{}, "deleted: "+mirror.ErrExtra.Error())
	delete(now, "a")
	k.expect(now)
}

// TestNameThatNoFileSystemTakes copies a subtree in which a znode has a name that no file system takes.
func TestNameThatNoFileSystemTakes(t *testing.T) {
	long := strings.Repeat("n", 256)
	k := start(t, "/m/a", "/m/"+long, "/m/"+long+"/below", "/m/z")
	_, m := k.open(mirror.Options{}, long+": "+syscall.ENAMETOOLONG.Error())
	if all := m.Problems(); len(all) != 1 || !errors.Is(all[0].Err, syscall.ENAMETOOLONG) {
		t.Errorf("%+v", all)
	}
	k.expect(map[string]string{".value": "/m", "a": "/m/a", "z": "/m/z"})
}

// TestMirrorOfADeepTree copies a chain of znodes, and lets it go.
func TestMirrorOfADeepTree(t *testing.T) {
	testkind.Slow(t)
	k := start(t)
	depth := clustertest.EnvInt(t, "MIRROR_DEPTH", 300)
	p := "/m"
	for range depth {
		p += "/d"
		k.create(p)
	}
	k.open(mirror.Options{})
	if n := len(files(t, k.dir)); n != 2*depth {
		t.Errorf("%d files and directories", n)
	}
	_, err := k.c.Remove(k.ctx, "/m/d", ops.RemoveOptions{Recursive: true})
	k.must(err)
	k.open(mirror.Options{})
	k.expect(map[string]string{".value": "/m"})
}

// TestMirrorThatWasKilledWhileItClaimedTheDirectory: it has created the file with its znode's path, and not written it.
func TestMirrorThatWasKilledWhileItClaimedTheDirectory(t *testing.T) {
	k := start(t, "/m/a")
	k.must(os.Mkdir(k.dir, 0o700))
	k.write(".zooctl-mirror", "")
	w, _ := k.open(mirror.Options{})
	k.expect(map[string]string{".value": "/m", "a": "/m/a"})

	k.write(".zooctl-mirror", "")
	if _, err := mirror.Open(w, "/m", k.dir); !errors.Is(err, mirror.ErrForeign) {
		t.Errorf("beside other files: %v", err)
	}
}

func TestUnreadableRootIsNotMissing(t *testing.T) {
	k := start(t, "/m/secret")
	k.permit("/m/secret", wire.PermAdmin)
	w, _ := k.open(mirror.Options{}, "secret: not authorized")
	if _, err := mirror.New(w, "/m/secret", t.TempDir(), mirror.Options{MustExist: true}); !errors.Is(err, ops.ErrNoAuth) {
		t.Errorf("got %v, want ErrNoAuth", err)
	}
}
