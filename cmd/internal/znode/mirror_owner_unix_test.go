//go:build linux || darwin

package znode_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMirrorPreservesOwnerAndGroupOfFileThatItUpdates(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can change the owner of a file")
	}
	t.Parallel()
	servers, dir := clustertest.Start(t, 1), t.TempDir()
	file := filepath.Join(dir, "db.conf")
	cmdtest.Run(t, 0, servers, "create", "-p", "/app/db.conf", "old")
	cmdtest.Run(t, 0, servers, "mirror", "/app", dir, "--once", "--mode", "640")
	require.NoError(t, os.Chown(file, 4241, 4242))

	cmdtest.Run(t, 0, servers, "set", "/app/db.conf", "newer")
	cmdtest.Run(t, 0, servers, "mirror", "/app", dir, "--once")

	var got syscall.Stat_t
	require.NoError(t, syscall.Stat(file, &got))
	assert.EqualValues(t, 4241, got.Uid, "owner of the updated file")
	assert.EqualValues(t, 4242, got.Gid, "group of the updated file")
	assert.EqualValues(t, 0o640, got.Mode&0o777, "mode of the updated file")
	assert.EqualValues(t, len("newer"), got.Size, "size of the updated file")
}
