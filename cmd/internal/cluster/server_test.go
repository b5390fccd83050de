package cluster_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
)

// The test kills one of three servers, creates a znode, and reads that znode from the restarted server. No secret is
// configured for authentication between the servers, so they must generate one in a file with mode 0600.
func TestRestartedServerCatchesUpOnWrites(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	ports := cmdtest.FreePorts(t, 9)
	var files, addrs, members []string
	for i := range 3 {
		members = append(members, fmt.Sprintf("server.%d=localhost:%d:%d", i+1, ports[3*i], ports[3*i+1]))
		addrs = append(addrs, fmt.Sprintf("127.0.0.1:%d", ports[3*i+2]))
	}

	for i := range 3 {
		data := filepath.Join(home, fmt.Sprint("data", i+1))
		require.NoError(t, os.Mkdir(data, 0o700))
		text := fmt.Sprintf("tickTime=500\ninitLimit=10\nsyncLimit=5\ndataDir=%s\nclientPort=%d\n%s\n", filepath.ToSlash(data), ports[3*i+2], strings.Join(members, "\n"))
		file := filepath.Join(home, fmt.Sprintf("zoo%d.cfg", i+1))
		for name, text := range map[string]string{file: text, filepath.Join(data, "myid"): fmt.Sprintln(i + 1)} {
			require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
		}
		files = append(files, file)
	}

	var servers []*exec.Cmd
	for _, f := range files {
		servers = append(servers, cmdtest.StartServer(t, home, f))
	}

	one := dialServers(t, ctx, addrs[0])
	must.Get(one.Create(ctx, "/a", []byte("one"), ops.CreateOptions{}))(t)
	assertValueOn(t, ctx, addrs[1], "/a", "one")

	kill(t, servers[2])
	require.NoError(t, one.Sync(ctx, "/")) // waits for an election if the killed server was the leader
	must.Get(one.Create(ctx, "/b", []byte("two are enough"), ops.CreateOptions{}))(t)
	cmdtest.StartServer(t, home, files[2])
	assertValueOn(t, ctx, addrs[2], "/b", "two are enough")

	info := must.Get(os.Stat(filepath.Join(home, "zooctl", "server.secret")))(t)
	if runtime.GOOS != "windows" {
		assert.Equal(t, os.FileMode(0o600), info.Mode().Perm(), "mode of the generated secret file")
	}
}

func dialServers(t *testing.T, ctx context.Context, servers ...string) *ops.Conn {
	t.Helper()
	conn, err := ops.Dial(ctx, ops.Config{Servers: servers, ConnectTimeout: testwait.Timeout, SessionTimeout: testwait.SessionTimeout})
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() }) // an error is harmless, because the servers are about to stop
	return conn
}

// assertValueOn syncs one server with the leader, and then checks a znode's value on that server.
func assertValueOn(t *testing.T, ctx context.Context, server, path, want string) {
	t.Helper()
	conn := dialServers(t, ctx, server)
	require.NoError(t, conn.Sync(ctx, path))
	got, _, err := conn.Get(ctx, path)
	require.NoError(t, err, "get %s from %s", path, server)
	assert.Equal(t, want, string(got), "value of %s on %s", path, server)
}

func kill(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	require.NoError(t, cmd.Process.Kill())
	_ = cmd.Wait() // the error only reports the SIGKILL
}
