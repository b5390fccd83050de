package mirror_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// fixture holds a server and the directory into which a test mirrors /m.
type fixture struct {
	t       *testing.T
	ctx     context.Context
	servers string
	c       *ops.Conn
	dir     string
}

func start(t *testing.T, znodes ...string) fixture {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	t.Cleanup(cancel)
	servers := clustertest.Start(t, 1)
	k := fixture{t, ctx, servers, testzk.Dial(t, servers), filepath.Join(t.TempDir(), "dir")}
	for _, z := range append([]string{"/m"}, znodes...) {
		k.create(z)
	}
	return k
}

// create makes a znode whose value is its path.
func (f fixture) create(p string) {
	f.t.Helper()
	_, err := f.c.Create(f.ctx, p, []byte(p), ops.CreateOptions{})
	require.NoError(f.t, err)
}

// setPermissions sets the permissions of world:anyone on a znode. It restores them when the test finishes, so that
// a shared ensemble can be cleaned up.
func (f fixture) setPermissions(path string, perms wire.Perm) {
	f.t.Helper()
	ctx := context.WithoutCancel(f.ctx) // f.ctx is cancelled before the cleanup runs
	set := func(perms wire.Perm) error {
		_, err := f.c.SetACL(ctx, path, []wire.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any)
		return err
	}

	require.NoError(f.t, set(perms))
	f.t.Cleanup(func() {
		err := set(wire.PermAll)
		if err != nil {
			assert.ErrorIs(f.t, err, ops.ErrNoNode, "restoring the ACL of %s", path)
		}
	})
}

func (f fixture) write(name, text string) {
	f.t.Helper()
	require.NoError(f.t, os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o600))
}

// open starts a mirror and checks that it reports the given problems, each in the form "FILE: reason".
func (f fixture) open(opts mirror.Options, problems ...string) (*watch.Watcher, *mirror.Mirror) {
	f.t.Helper()
	w, err := watch.Open(f.ctx, func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(f.servers, ","), ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout, Seen: seen})
	}, watch.Options{Paths: []string{"/m"}, Recursive: true, Values: true})
	require.NoError(f.t, err)
	f.t.Cleanup(w.Close)

	var reported []string
	opts.Report = func(p mirror.Problem) { reported = append(reported, p.File) }
	m, err := mirror.New(w, "/m", f.dir, opts)
	require.NoError(f.t, err)
	f.t.Cleanup(m.Close)

	var got []string
	for _, p := range m.Problems() {
		got = append(got, fmt.Sprintf("%s: %v", p.File, p.Err))
	}
	assert.Equal(f.t, fmt.Sprint(problems), fmt.Sprint(got), "problems reported by the mirror")
	assert.Len(f.t, reported, len(got), "problems reported by the mirror")
	return w, m
}

func (f fixture) expect(want map[string]string) {
	f.t.Helper()
	assert.Equal(f.t, want, files(f.t, f.dir), "files in the mirror")
}

// Files that the mirror did not write are kept unless DeleteExtra is set, even if a znode with the same name
// appears.
func TestMirrorKeepsFilesItDidNotWrite(t *testing.T) {
	k := start(t, "/m/a", "/m/sub", "/m/sub/b")
	k.open(mirror.Options{})

	k.write("local.conf", "mine")
	k.write("sub/local.conf", "mine")
	require.NoError(t, os.Mkdir(filepath.Join(k.dir, "own"), 0o700))
	k.write("own/file", "mine")

	extra, inTheWay := ": "+mirror.ErrExtra.Error(), ": "+mirror.ErrInTheWay.Error()
	w, m := k.open(mirror.Options{}, "local.conf"+extra, "own"+extra, "sub/local.conf"+extra)

	for _, z := range []string{"/m/local.conf", "/m/own", "/m/z"} {
		k.create(z)
	}
	for _, z := range []string{"/m/sub/b", "/m/a"} {
		require.NoError(t, k.c.Delete(k.ctx, z, ops.Any))
	}
	for _, ok := w.Get("/m/a"); ok; _, ok = w.Get("/m/a") {
		events, err := w.Next(k.ctx)
		require.NoError(t, err)
		require.NoError(t, m.Apply(events))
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

// When a mirrored znode becomes unreadable, its file must stay until the znode is deleted.
func TestMirrorKeepsFilesOfUnreadableZnodes(t *testing.T) {
	k := start(t, "/m/cert", "/m/sub", "/m/sub/key", "/m/z")
	w, m := k.open(mirror.Options{})
	all := map[string]string{".value": "/m", "cert": "/m/cert", "sub": "/", "sub/.value": "/m/sub", "sub/key": "/m/sub/key", "z": "/m/z"}
	k.expect(all)

	const unreadable = wire.PermAll &^ wire.PermRead
	k.setPermissions("/m/cert", unreadable)
	k.setPermissions("/m/sub", unreadable)
	denied := ": " + ops.ErrNoAuth.Error()
	k.open(mirror.Options{}, "cert"+denied, "sub"+denied)
	k.expect(all)

	// The server sends no event when an unreadable znode is deleted, so the mirror's watcher must detect the deletion by
	// polling.
	require.NoError(t, k.c.Delete(k.ctx, "/m/cert", ops.Any))
	for _, ok := w.Get("/m/cert"); ok || w.IsDenied("/m/cert"); _, ok = w.Get("/m/cert") {
		events, err := w.Next(k.ctx)
		require.NoError(t, err)
		require.NoError(t, m.Apply(events))
	}
	delete(all, "cert")
	k.expect(all)

	// Mirroring into a new directory skips the unreadable znodes and copies the readable ones.
	k.dir = filepath.Join(t.TempDir(), "new")
	k.open(mirror.Options{}, "sub"+denied)
	k.expect(map[string]string{".value": "/m", "z": "/m/z"})
}

// A stored mirror may have no record of the files that zooctl wrote. The mirror must accept such a directory.
func TestMirrorAcceptsDirectoryWrittenByAnOlderRelease(t *testing.T) {
	k := start(t, "/m/a", "/m/b", "/m/sub", "/m/sub/c")
	require.NoError(t, os.MkdirAll(filepath.Join(k.dir, "sub"), 0o700))
	for name, text := range map[string]string{
		".zooctl-mirror": "/m\n", ".value": "/m", "a": "/m/a", "b": "old", "deleted": "since", "sub/.value": "old", "sub/c": "old",
	} {
		k.write(name, text)
	}

	_, m := k.open(mirror.Options{}, "deleted: "+mirror.ErrExtra.Error())
	m.Close()
	now := map[string]string{".value": "/m", "a": "/m/a", "b": "/m/b", "deleted": "since", "sub": "/", "sub/.value": "/m/sub", "sub/c": "/m/sub/c"}
	k.expect(now)

	require.NoError(t, k.c.Delete(k.ctx, "/m/a", ops.Any))
	k.open(mirror.Options{}, "deleted: "+mirror.ErrExtra.Error())
	delete(now, "a")
	k.expect(now)
}

// One znode name exceeds the 255-byte limit for file names. That error must not prevent other znodes from being
// copied.
func TestMirrorReportsZnodeNameThatIsTooLongForAFileName(t *testing.T) {
	long := strings.Repeat("n", 256)
	k := start(t, "/m/a", "/m/"+long, "/m/"+long+"/below", "/m/z")
	_, m := k.open(mirror.Options{}, long+": "+syscall.ENAMETOOLONG.Error())
	all := m.Problems()
	require.Len(t, all, 1, "problems reported by the mirror")
	assert.ErrorIs(t, all[0].Err, syscall.ENAMETOOLONG, "error reported for the long name")
	k.expect(map[string]string{".value": "/m", "a": "/m/a", "z": "/m/z"})
}

func TestMirrorCreatesAndDeletesFilesForDeeplyNestedZnodes(t *testing.T) {
	testkind.Slow(t)

	k := start(t)
	depth := testzk.EnvInt(t, "MIRROR_DEPTH", 300)
	p := "/m"
	for range depth {
		p += "/d"
		k.create(p)
	}

	k.open(mirror.Options{})
	assert.Equal(t, 2*depth, len(files(t, k.dir)), "number of files and directories")

	_, err := k.c.Remove(k.ctx, "/m/d", ops.RemoveOptions{Recursive: true})
	require.NoError(t, err)
	k.open(mirror.Options{})
	k.expect(map[string]string{".value": "/m"})
}

// The marker file .zooctl-mirror records which znode a directory mirrors. The file is empty if the process was
// killed between creating and writing it.
func TestMirrorStartsEvenIfACrashLeftItsMetadataFileEmpty(t *testing.T) {
	k := start(t, "/m/a")
	require.NoError(t, os.Mkdir(k.dir, 0o700))
	k.write(".zooctl-mirror", "")
	w, _ := k.open(mirror.Options{})
	k.expect(map[string]string{".value": "/m", "a": "/m/a"})

	k.write(".zooctl-mirror", "")
	_, err := mirror.New(w, "/m", k.dir, mirror.Options{})
	assert.ErrorIs(t, err, mirror.ErrForeign, "Open with an empty owner file next to other files")
}

func TestUnreadableRootIsNotReportedAsMissing(t *testing.T) {
	k := start(t, "/m/secret")
	k.setPermissions("/m/secret", wire.PermAdmin)
	w, _ := k.open(mirror.Options{}, "secret: not authorized")
	_, err := mirror.New(w, "/m/secret", t.TempDir(), mirror.Options{MustExist: true})
	assert.ErrorIs(t, err, ops.ErrNoAuth, "New /m/secret")
}
