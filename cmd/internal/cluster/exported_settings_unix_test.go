//go:build linux || darwin

package cluster_test

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/ptytest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// A command that ignores ZOOCTL_TLS for a local cluster must not send plaintext to a tunnel that later takes the
// cluster's port. It must still reconnect when the cluster is back.
func TestIgnoredSettingsDoNotOutlastTheLocalCluster(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "starts its own embedded server")
	t.Parallel()

	for name, args := range map[string][]string{
		"direct": {"wait", "/ready"},

		// The client does not know about the proxy, so the proxy itself must make the check.
		"proxy": {"proxy", "--quiet", "--", "sh", "-c", `ZOOCTL_PROXY_SERVERS= exec "$0" wait /ready`, cmdtest.Command("").Path},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home := t.TempDir()
			port := cmdtest.FreePorts(t, 1)[0]
			address := fmt.Sprint("127.0.0.1:", port)
			run := func(args ...string) {
				t.Helper()
				out, err := cmdtest.Command(home, args...).CombinedOutput()
				require.NoError(t, err, "zooctl %q: %s", args, out)
			}

			run("cluster", "up", "dev", "-n", "1", "--ports", strconv.Itoa(port))
			defer run("cluster", "down", "dev")

			cmd := cmdtest.Command(home, args...)
			cmd.Env = append(cmd.Env, "ZOOCTL_SERVERS="+address, "ZOOCTL_TLS=true", "ZOOCTL_TRACE=true")
			waiter := ptytest.Start(t, cmd)
			waiter.Expect("/ready")

			run("cluster", "down", "dev", "--keep-data")
			assert.False(t, firstClientSendsData(t, address), "whether zooctl sends data to another program on %s", address)

			run("cluster", "up", "dev")
			run("-z", address, "create", "/ready")
			assert.Zero(t, waiter.Ends(), "exit code of wait")
		})
	}
}

// firstClientSendsData listens on address, and reports whether the first client sends a byte before it hangs up.
func firstClientSendsData(t *testing.T, address string) bool {
	t.Helper()
	listener, err := net.Listen("tcp", address)
	require.NoError(t, err, "listening on the port of the stopped cluster")
	defer listener.Close()

	timer := time.AfterFunc(testwait.Timeout, func() { _ = listener.Close() })
	defer timer.Stop()
	conn, err := listener.Accept()
	require.NoError(t, err, "waiting for zooctl to reconnect")
	defer conn.Close()

	require.NoError(t, conn.SetDeadline(time.Now().Add(testwait.Timeout)))
	n, err := conn.Read(make([]byte, 1))
	if n == 0 {
		require.ErrorIs(t, err, io.EOF, "reading from zooctl")
	}
	return n > 0
}
