package localcluster_test

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/localcluster"
)

// The background process that manages a local cluster takes commands on a Unix socket. The test replaces that socket
// with another user's socket, which the client must refuse to use.
func TestClientRejectsControlSocketOfAnotherUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can listen as another user")
	}

	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "mock", Size: 1})
	require.NoError(t, c.Down(ctx, true))

	fd := must.Get(unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0))(t)
	defer unix.Close(fd)
	require.NoError(t, unix.Bind(fd, &unix.SockaddrUnix{Name: filepath.Join(st.Dir, "control")}))
	listening := make(chan error)
	go func() { // only this thread changes its user, and it exits with the goroutine
		runtime.LockOSThread()
		if _, _, e := unix.RawSyscall(unix.SYS_SETRESUID, otherUID, otherUID, otherUID); e != 0 {
			listening <- e
			return
		}
		listening <- unix.Listen(fd, 1)
	}()
	require.NoError(t, <-listening)

	_, err := c.Status(ctx)
	assert.ErrorIs(t, err, localcluster.ErrUntrusted, "Status through another user's socket")
	require.NoError(t, os.Remove(filepath.Join(st.Dir, "control")))
}

// The background process that manages a local cluster takes commands on a Unix socket. The process must ignore another
// user's command even if the socket's permissions let every user connect.
func TestClusterControlSocketRejectsRequestFromAnotherUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can connect as another user")
	}

	ctx := useTempStateDir(t)
	c, st := startCluster(t, ctx, localcluster.Spec{Name: "closed", Size: 1})
	for dir := st.Dir; dir != filepath.Dir(os.Getenv("XDG_STATE_HOME")); dir = filepath.Dir(dir) {
		require.NoError(t, os.Chmod(dir, 0o711))
	}
	socket := filepath.Join(st.Dir, "control")
	require.NoError(t, os.Chmod(socket, 0o666))

	fd := must.Get(unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0))(t)
	defer unix.Close(fd)
	connected := make(chan error)
	go func() { // only this thread changes its user, and it exits with the goroutine
		runtime.LockOSThread()
		if _, _, e := unix.RawSyscall(unix.SYS_SETRESUID, otherUID, otherUID, otherUID); e != 0 {
			connected <- e
			return
		}
		connected <- unix.Connect(fd, &unix.SockaddrUnix{Name: socket})
	}()
	require.NoError(t, <-connected)

	_, _ = unix.Write(fd, []byte(`{"op":"kill","nodes":["all"]}`)) // the supervisor may have closed the connection already
	answer := make([]byte, 100)
	if n, err := unix.Read(fd, answer); n > 0 {
		t.Errorf("the supervisor replied %q (error %v), want no reply", answer[:n], err)
	}

	st, err := c.Status(ctx)
	require.NoError(t, err, "server state after another user's kill request")
	assert.Equal(t, "standalone", st.Nodes[0].State, "server state after another user's kill request")
}
