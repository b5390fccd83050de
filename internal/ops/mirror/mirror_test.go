package mirror_test

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// files maps each file below dir to its content, and each directory to "/". It omits the mirror's metadata files.
func files(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := make(map[string]string)
	err := filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == dir || e.Name() == ".zooctl-mirror" || e.Name() == ".zooctl-files" || e.Name() == ".zooctl-missing" {
			return err
		}

		rel, _ := filepath.Rel(dir, name) // cannot fail, because name is below dir
		rel = filepath.ToSlash(rel)
		if e.IsDir() {
			all[rel] = "/"
			return nil
		}

		text, err := os.ReadFile(name)
		all[rel] = string(text)
		return err
	})
	require.NoError(t, err)
	return all
}

// The test adds and removes children, so that the local copy of a znode changes from a file to a directory and back.
func TestMirrorUpdatesFilesAsZnodesAreCreatedAndDeleted(t *testing.T) {
	servers := strings.Split(clustertest.Start(t, 3), ",")
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: servers, ConnectTimeout: testwait.Timeout, Seen: seen, SessionTimeout: testwait.SessionTimeout})
	}
	c, err := dial(ctx, 0)
	require.NoError(t, err)
	defer func() { _ = c.Close() }()

	create := func(p, v string) {
		t.Helper()
		must.Get(c.Create(ctx, p, []byte(v), ops.CreateOptions{}))(t)
	}
	remove := func(p string) {
		t.Helper()
		must.Get(c.Remove(ctx, p, ops.RemoveOptions{Recursive: true}))(t)
	}

	create("/m", "top")
	create("/m/leaf", "1")
	w, err := watch.Open(ctx, dial, watch.Options{Paths: []string{"/m"}, Recursive: true, Values: true})
	require.NoError(t, err)
	defer w.Close()

	dir := filepath.Join(t.TempDir(), "new", "dir")
	m, err := mirror.New(w, "/m", dir, mirror.Options{})
	require.NoError(t, err)
	defer m.Close()

	expect := func(want map[string]string) {
		t.Helper()
		for !maps.Equal(files(t, dir), want) {
			events, err := w.Next(ctx)
			if err == nil {
				err = m.Apply(events)
			}
			if err != nil {
				t.Fatalf("updating the mirror: %v; got the files %q, want %q", err, files(t, dir), want)
			}
		}
	}

	expect(map[string]string{".value": "top", "leaf": "1"})

	create("/m/leaf/below", "2")
	create("/m/.hidden%", "3")
	expect(map[string]string{".value": "top", "leaf": "/", "leaf/.value": "1", "leaf/below": "2", "%2Ehidden%25": "3"})

	remove("/m/leaf/below")
	expect(map[string]string{".value": "top", "leaf": "1", "%2Ehidden%25": "3"})

	create("/m/leaf/a", "")
	create("/m/leaf/a/b", "4")
	expect(map[string]string{".value": "top", "leaf": "/", "leaf/.value": "1", "leaf/a": "/", "leaf/a/b": "4", "%2Ehidden%25": "3"})

	remove("/m")
	expect(map[string]string{})

	create("/m", "")
	create("/m/x", "5")
	expect(map[string]string{"x": "5"})

	bystander := filepath.Join(filepath.Dir(dir), "bystander")
	require.NoError(t, os.WriteFile(bystander, nil, 0o600))
	for top, dir := range map[string]string{"/other": dir, "/m": filepath.Dir(dir)} {
		_, err := mirror.New(w, top, dir, mirror.Options{})
		assert.ErrorIs(t, err, mirror.ErrForeign, "Open, %s in %s", top, dir)
	}

	_, err = os.Stat(bystander)
	assert.NoError(t, err, "the unrelated file must still exist")
	assert.Equal(t, "[x]", fmt.Sprint(slices.Sorted(maps.Keys(files(t, dir)))), "files after the rejected Open calls")
}
