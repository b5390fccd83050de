//go:build linux || darwin

package znode_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMirrorKeepsOwnerAndGroup(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can change the owner of a file")
	}
	t.Parallel()
	servers, dir := clustertest.Start(t, 1), t.TempDir()
	file := filepath.Join(dir, "db.conf")
	cmdtest.Run(t, 0, servers, "create", "-p", "/app/db.conf", "old")
	cmdtest.Run(t, 0, servers, "mirror", "/app", dir, "--once", "--mode", "640")
	if err := os.Chown(file, 4241, 4242); err != nil {
		t.Fatal(err)
	}
	cmdtest.Run(t, 0, servers, "set", "/app/db.conf", "newer")
	cmdtest.Run(t, 0, servers, "mirror", "/app", dir, "--once")
	var got syscall.Stat_t
	if err := syscall.Stat(file, &got); err != nil {
		t.Fatal(err)
	}
	if got.Uid != 4241 || got.Gid != 4242 || got.Mode&0o777 != 0o640 || got.Size != 5 {
		t.Errorf("the file has owner %d:%d, mode %o and size %d, want 4241:4242, 640 and 5", got.Uid, got.Gid, got.Mode&0o777, got.Size)
	}
}
