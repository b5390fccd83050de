package ops_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/doctor"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/ops/load"
	"github.com/zooctl/zooctl/ops/mirror"
	"github.com/zooctl/zooctl/ops/watch"
)

func TestZeroOptionsWorkOrAreRefused(t *testing.T) {
	t.Parallel()
	c, ctx := dial(t, clustertest.Start(t, 1)), t.Context()
	must(c.Create(ctx, "/a/b", []byte("value"), ops.CreateOptions{Parents: true}))(t)
	again := func(context.Context, int64) (*ops.Conn, error) { return dial(t, c.Server()), nil }

	t.Run("backup", func(t *testing.T) {
		var file bytes.Buffer
		must(backup.Export(ctx, c, "/a", &file, backup.ExportOptions{}))(t)
		must(c.Remove(ctx, "/a/b", ops.RemoveOptions{}))(t)
		must(backup.Import(ctx, c, bytes.NewReader(file.Bytes()), backup.ImportOptions{}))(t)
		must(c.Stat(ctx, "/a/b"))(t)
	})
	t.Run("watch", func(t *testing.T) {
		if _, err := watch.Open(ctx, again, watch.Options{}); !errors.Is(err, ops.ErrBadPath) {
			t.Errorf("Open: %v", err)
		}
		if err := watch.Wait(ctx, again, watch.WaitOptions{}); !errors.Is(err, ops.ErrBadPath) {
			t.Errorf("Wait: %v", err)
		}
	})
	t.Run("mirror", func(t *testing.T) {
		w := must(watch.Open(ctx, again, watch.Options{Paths: []string{"/a"}, Recursive: true, Values: true}))(t)
		defer w.Close()
		dir := t.TempDir()
		m := must(mirror.New(w, "/a", dir, mirror.Options{}))(t)
		defer m.Close()
		if err := m.Apply(nil); err != nil {
			t.Fatal(err)
		}
		if data, err := os.ReadFile(filepath.Join(dir, "b")); string(data) != "value" {
			t.Errorf("%q: %v", data, err)
		}
	})
	t.Run("doctor", func(t *testing.T) {
		servers := doctor.Ask(ctx, health.Config{Ensemble: ops.Config{Servers: []string{c.Server()}}}, false)
		must(doctor.Examine(ctx, c, servers, doctor.Options{}))(t)
	})
	t.Run("load", func(t *testing.T) {
		if _, err := load.Run(ctx, nil, "/", load.Plan{}); err == nil {
			t.Error("an empty plan has run")
		}
	})
}
