package e2e_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/doctor"
	"github.com/zooctl/zooctl/internal/ops/load"
	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/ops/watch"
)

// Given a zero-value options struct, each function of the layer ops must either use defaults or return an error.
func TestZeroValueOptionsDoNotCausePanics(t *testing.T) {
	t.Parallel()
	c, ctx := testzk.Dial(t, clustertest.Start(t, 1)), t.Context()
	must.Get(c.Create(ctx, "/a/b", []byte("value"), ops.CreateOptions{Parents: true}))(t)
	again := func(context.Context, int64) (*ops.Conn, error) { return testzk.Dial(t, c.Server()), nil }

	t.Run("backup", func(t *testing.T) {
		var file bytes.Buffer
		must.Get(backup.Export(ctx, c, "/a", &file, backup.ExportOptions{}))(t)
		must.Get(c.Remove(ctx, "/a/b", ops.RemoveOptions{}))(t)
		must.Get(backup.Import(ctx, c, bytes.NewReader(file.Bytes()), backup.ImportOptions{}))(t)
		must.Get(c.Stat(ctx, "/a/b"))(t)
	})

	t.Run("watch", func(t *testing.T) {
		_, err := watch.Open(ctx, again, watch.Options{})
		assert.ErrorIs(t, err, ops.ErrBadPath, "Open error without paths")
		assert.ErrorIs(t, watch.Wait(ctx, again, watch.WaitOptions{}), ops.ErrBadPath, "Wait error without paths")
	})

	t.Run("mirror", func(t *testing.T) {
		w := must.Get(watch.Open(ctx, again, watch.Options{Paths: []string{"/a"}, Recursive: true, Values: true}))(t)
		defer w.Close()
		dir := t.TempDir()
		m := must.Get(mirror.New(w, "/a", dir, mirror.Options{}))(t)
		defer m.Close()

		require.NoError(t, m.Apply(nil))
		data, err := os.ReadFile(filepath.Join(dir, "b"))
		assert.NoError(t, err, "reading the mirrored file")
		assert.Equal(t, "value", string(data), "reading the mirrored file")
	})

	t.Run("doctor", func(t *testing.T) {
		servers := doctor.Ask(ctx, health.Config{Ensemble: ops.Config{Servers: []string{c.Server()}, ConnectTimeout: testwait.Timeout}}, false)
		must.Get(doctor.Examine(ctx, c, servers, doctor.Options{}))(t)
	})

	t.Run("load", func(t *testing.T) {
		_, err := load.Run(ctx, nil, "/", load.Plan{})
		assert.Error(t, err, "Run with an empty plan")
	})
}
