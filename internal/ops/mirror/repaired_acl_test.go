package mirror_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// startWithUnreadable mirrors /m, makes /m/a unreadable, and starts the mirror again.
func (f fixture) startWithUnreadable() (*watch.Watcher, *mirror.Mirror) {
	_, earlier := f.open(mirror.Options{})
	earlier.Close()

	f.setPermissions("/m/a", wire.PermAll&^wire.PermRead)
	return f.open(mirror.Options{}, "a: "+ops.ErrNoAuth.Error())
}

// applyUntil applies events until isDone returns true.
func (f fixture) applyUntil(w *watch.Watcher, m *mirror.Mirror, isDone func() bool) {
	for !isDone() {
		require.NoError(f.t, m.Apply(must.Get(w.Next(f.ctx))(f.t)), "Apply")
	}
}

// repair makes /m/a readable, and lets the mirror notice that without a poll.
func (f fixture) repair(w *watch.Watcher, m *mirror.Mirror) {
	f.setPermissions("/m/a", wire.PermAll)
	must.Get(f.c.Set(f.ctx, "/m/a", []byte("repaired"), ops.Any))(f.t)
	f.applyUntil(w, m, func() bool {
		z, _ := w.Get("/m/a")
		return string(z.Data) == "repaired"
	})
	assert.Empty(f.t, m.Problems(), "problems after the repair")
}

// The watcher has never seen the children, so it cannot report the deletion of one.
func TestMirrorCleansADirectoryThatBecomesReadable(t *testing.T) {
	t.Parallel()
	f := start(t, "/m/a", "/m/a/deleted", "/m/a/kept")
	w, m := f.startWithUnreadable()

	require.NoError(t, f.c.Delete(f.ctx, "/m/a/deleted", ops.Any), "deleting /m/a/deleted")
	f.repair(w, m)
	f.expect(map[string]string{".value": "/m", "a": "/", "a/.value": "repaired", "a/kept": "/m/a/kept"})
}

func TestMirrorCopiesAChildThatAnUnreadableLeafHasGained(t *testing.T) {
	testkind.Embedded(t, "needs persistent watches")
	t.Parallel()
	f := start(t, "/m/a")
	w, m := f.startWithUnreadable()

	must.Get(f.c.Create(f.ctx, "/m/a/b", []byte("new"), ops.CreateOptions{ACL: []ops.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}}))(t)
	f.applyUntil(w, m, func() bool {
		_, exists := w.Get("/m/a/b")
		return exists
	})
	f.expect(map[string]string{".value": "/m", "a": "/m/a"})

	f.repair(w, m)
	f.expect(map[string]string{".value": "/m", "a": "/", "a/.value": "repaired", "a/b": "new"})
}

// Synchronizing the whole directory would restore the edited file.
func TestRepairLeavesTheRestOfTheDirectoryAlone(t *testing.T) {
	t.Parallel()

	for name, znodes := range map[string][]string{"leaf": {"/m/a", "/m/ab"}, "parent": {"/m/a", "/m/ab", "/m/a/child"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := start(t, znodes...)
			w, m := f.startWithUnreadable()

			f.write("ab", "edited")
			f.write("foreign", "foreign")
			f.repair(w, m)
			assert.Subset(t, files(t, f.dir), map[string]string{"ab": "edited", "foreign": "foreign"}, "files in the mirror")
		})
	}
}
