//go:build unix

package localcluster_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
)

// zooctl manages a local cluster through a Unix socket. Even if the socket's path exceeds the system's length limit,
// the cluster must be reachable from a login session with a different XDG_RUNTIME_DIR.
func TestClusterIsReachableDespiteOverlongSocketPath(t *testing.T) {
	ctx := useTempStateDir(t)
	t.Setenv("XDG_STATE_HOME", filepath.Join(os.Getenv("XDG_STATE_HOME"), strings.Repeat("long/", 20)))
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	c, _ := startCluster(t, ctx, localcluster.Spec{Name: "far", Size: 1})
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
		defer cancel()
		assert.NoError(t, c.Down(ctx, false))
	})

	isUp := func() {
		t.Helper()
		st, err := c.Status(ctx)
		require.NoError(t, err, "Status must report that the cluster is up")
		assert.True(t, st.Up, "Status must report that the cluster is up")
	}

	t.Setenv("XDG_RUNTIME_DIR", "")
	isUp()
	left, _ := filepath.Glob(os.TempDir() + "/*")
	assert.Empty(t, left, "leftover temporary files")
}
