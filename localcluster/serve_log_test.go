package localcluster_test

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

func TestStandaloneServerRefusesToStartWithoutItsLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	in := func(name string) string { return filepath.ToSlash(filepath.Join(dir, name)) }

	// start runs the server and creates /a. It returns the error of either step.
	start := func(logDir string) (err error) {
		config := "admin.enableServer=false\nclientPort=0\ndataDir=" + in("data") + "\n"
		if logDir != "" {
			config += "dataLogDir=" + in(logDir) + "\n"
		}
		require.NoError(t, os.WriteFile(in("zoo.cfg"), []byte(config), 0o600))

		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		create := func(s localcluster.Served) {
			defer stop()
			c := testzk.Dial(t, s.Address)
			defer c.Close()
			_, err = c.Create(ctx, "/a", nil, ops.CreateOptions{})
		}
		if err := localcluster.Serve(ctx, localcluster.ServeOptions{Config: in("zoo.cfg"), Log: io.Discard, Started: create}); err != nil {
			return err
		}
		return err
	}

	require.NoError(t, start(""), "first start")

	for range 2 {
		require.ErrorIs(t, start("log"), localcluster.ErrData, "start after adding dataLogDir")
	}
	require.ErrorIs(t, start(""), ops.ErrNodeExists, "create after reverting the change")

	require.NoError(t, os.Rename(in("data/zooctl/wal"), in("log/zooctl/wal")))
	require.ErrorIs(t, start("log"), ops.ErrNodeExists, "create after moving the log")
	require.ErrorContains(t, start(""), "has no log", "start after removing dataLogDir")

	require.NoError(t, os.RemoveAll(in("log")))
	require.ErrorContains(t, start("log"), "has no log", "start after emptying dataLogDir")
	require.NoError(t, os.Rename(in("data/zooctl"), in("away")))

	require.NoError(t, os.WriteFile(in("log/zooctl/wal"), nil, 0o600))
	require.ErrorContains(t, start("log"), "cannot open the log", "first start with a file in place of the log directory")
	require.NoError(t, os.Remove(in("log/zooctl/wal")))
	require.NoError(t, start("log"), "start after an interrupted first start")
}
