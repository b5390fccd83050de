package e2e_test

import (
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// unit is a shell command that runs with a notification socket, like a systemd unit with Type=notify.
type unit struct {
	t      *testing.T
	socket net.PacketConn
	*exec.Cmd
}

func startUnit(t *testing.T, servers, line string, env ...string) unit {
	t.Helper()
	name := "@" + recipelayout.NewID()
	socket, err := net.ListenPacket("unixgram", name)
	require.NoError(t, err)

	u := unit{t, socket, exec.Command("sh", "-c", line)}
	home := t.TempDir()
	u.Env = append(cmdtest.Env(home), append(env, "NOTIFY_SOCKET="+name, "ZOOCTL_SERVERS="+servers, "SYSTEMD_EXEC_PID=")...)
	require.NoError(t, u.Start())

	t.Cleanup(func() {
		u.Process.Kill()
		u.Wait()
		cmdtest.StopOrphans(t, home)
		socket.Close()
	})
	return u
}

// await reads notifications until one contains text, and returns everything that it read.
func (u unit) await(text string) (all string) {
	u.t.Helper()
	u.socket.SetDeadline(time.Now().Add(testwait.Timeout))
	for report := make([]byte, 1000); ; {
		n, _, err := u.socket.ReadFrom(report)
		require.NoError(u.t, err, "waiting for the notification %q after receiving %q", text, all)
		if all += string(report[:n]); strings.Contains(string(report[:n]), text) {
			return all
		}
	}
}

func TestDaemonsExtendSystemdTimeoutWhileServerIsDown(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, line := range []string{
		"elect run /e", "lock run /l -w 1h", "queue work /q", "pool worker /p", "pool shard /s a", "group join /g", "watch /w",
		"mirror /zookeeper/quota " + filepath.Join(t.TempDir(), "copy"),
	} {
		t.Run(strings.Fields(line)[0], func(t *testing.T) {
			proxy := wiretest.NewProxy(t, testzk.First(servers))
			proxy.Close()

			u := startUnit(t, proxy.Addr, "exec zooctl "+line+" -- sleep 1000", cmdtest.DefaultConnectTimeout)
			got := u.await("EXTEND_TIMEOUT_USEC=")
			assert.NotContains(t, got, "READY", "notifications while the server is down")
			assert.Contains(t, got, proxy.Addr, "notifications while the server is down")

			proxy.Open()
			u.await("READY=1")
		})
	}
}

func TestServicePingsSystemdWatchdog(t *testing.T) {
	t.Parallel()
	u := startUnit(t, clustertest.Start(t, 1), "export WATCHDOG_PID=$$; exec zooctl elect run /e -- sleep 1000", "WATCHDOG_USEC=30000")
	for range 3 {
		u.await("WATCHDOG=1")
	}
}

func TestOnlyMainProcessOfServiceSendsLockStatusToSystemd(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for name, start := range map[string]string{"old systemd": "", "systemd 248": "export SYSTEMD_EXEC_PID=$$; "} {
		u := startUnit(t, servers, start+"zooctl lock run /step -- true; exec zooctl lock run /main -- zooctl lock run /nested -- zooctl watch /last", "WATCHDOG_USEC=0")
		printed := u.await("watching /last")
		assert.NotRegexp(t, "/step|/nested", printed, "%s: only the main process should report its lock", name)
		assert.Contains(t, printed, "READY=1\nSTATUS=holding the lock at /main", "%s: notifications", name)
		u.Process.Kill()
	}
}
