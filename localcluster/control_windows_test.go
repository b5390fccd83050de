package localcluster

import (
	"crypto/rand"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestClusterManagementConnectionRequiresMutualAuthentication(t *testing.T) {
	dir := t.TempDir()
	l := must.Get(listenControl(dir))(t)
	defer l.Close()

	// answer serves one connection in the background.
	answer := func(serve func(net.Conn) error) <-chan error {
		done := make(chan error, 1)
		go func() {
			c, err := l.Accept()
			if err == nil {
				err = serve(c)
				io.Copy(io.Discard, c)
				c.Close()
			}
			done <- err
		}()
		return done
	}

	checked := answer(checkCaller)
	c := must.Get(dialControl(t.Context(), dir))(t)
	c.Close()
	assert.NoError(t, <-checked, "authenticate the cluster's owner")

	checked = answer(checkCaller)
	c = must.Get(net.Dial("tcp", l.Addr().String()))(t)
	io.WriteString(c, rand.Text())
	c.Close()
	assert.Error(t, <-checked, "authenticate a caller with the wrong password")

	checked = answer(func(c net.Conn) error {
		_, err := io.WriteString(c, rand.Text())
		return err
	})
	_, err := dialControl(t.Context(), dir)
	require.ErrorIs(t, err, ErrNotRunning, "connect to an unrelated program on the control port")
	<-checked
}

func TestRemovingClusterDirectoryWaitsUntilLockFileIsClosed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cluster")
	lock := must.Get(lockDir(dir))(t)
	// Simulate a virus scanner that briefly holds the lock file open. os.OpenInRoot uses FILE_SHARE_DELETE, as scanners
	// do.
	reader := must.Get(os.OpenInRoot(dir, filepath.Base(lockFile(dir))))(t)
	time.AfterFunc(100*time.Millisecond, func() { reader.Close() })
	require.NoError(t, removeLocked(dir, lock))
	assert.NoDirExists(t, dir, "cluster directory after removeLocked")
}
