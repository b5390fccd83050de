package e2e_test

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// unit is a line of sh, started as systemd starts a unit with Type=notify.
type unit struct {
	t      *testing.T
	socket net.PacketConn
	*exec.Cmd
}

func startUnit(t *testing.T, servers, line string, env ...string) unit {
	t.Helper()
	name := "@" + recipelayout.NewID()
	socket, err := net.ListenPacket("unixgram", name)
	if err != nil {
		t.Fatal(err)
	}
	u := unit{t, socket, exec.Command("sh", "-c", line)}
	u.Env = append(os.Environ(), append(env, "NOTIFY_SOCKET="+name, "ZOOCTL_SERVERS="+servers, "SYSTEMD_EXEC_PID=")...)
	if err := u.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		u.Process.Kill()
		u.Wait()
		socket.Close()
	})
	return u
}

// await returns all that the unit has reported, up to a report with text.
func (u unit) await(text string) (all string) {
	u.t.Helper()
	u.socket.SetDeadline(time.Now().Add(clustertest.Patience))
	for report := make([]byte, 1000); ; {
		n, _, err := u.socket.ReadFrom(report)
		if err != nil {
			u.t.Fatalf("no %q after %q: %v", text, all, err)
		}
		if all += string(report[:n]); strings.Contains(string(report[:n]), text) {
			return all
		}
	}
}

func TestServicesTellSystemdThatTheyWaitForAServer(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, line := range []string{
		"elect run /e", "lock run /l -w 1h", "queue work /q", "pool worker /p", "pool shard /s a", "group join /g", "watch /w",
		"mirror /zookeeper/quota " + filepath.Join(t.TempDir(), "copy"),
	} {
		t.Run(strings.Fields(line)[0], func(t *testing.T) {
			proxy := wiretest.NewProxy(t, clustertest.First(servers))
			proxy.Close()
			u := startUnit(t, proxy.Addr, "exec zooctl "+line+" -- sleep 1000")
			if said := u.await("EXTEND_TIMEOUT_USEC="); strings.Contains(said, "READY") || !strings.Contains(said, proxy.Addr) {
				t.Errorf("without a server it reports %q", said)
			}
			proxy.Open()
			u.await("READY=1")
		})
	}
}

func TestServiceServesTheWatchdog(t *testing.T) {
	t.Parallel()
	u := startUnit(t, clustertest.Start(t, 1), "export WATCHDOG_PID=$$; exec zooctl elect run /e -- sleep 1000", "WATCHDOG_USEC=30000")
	for range 3 {
		u.await("WATCHDOG=1")
	}
}

func TestLockRunSpeaksForAUnitOnlyAsItsMainProcess(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for name, start := range map[string]string{"old systemd": "", "systemd 248": "export SYSTEMD_EXEC_PID=$$; "} {
		u := startUnit(t, servers, start+"zooctl lock run /step -- true; exec zooctl lock run /main -- zooctl lock run /nested -- zooctl watch /last", "WATCHDOG_USEC=0")
		said := u.await("watching /last")
		if strings.Contains(said, "/step") || strings.Contains(said, "/nested") || !strings.Contains(said, "READY=1\nSTATUS=holding the lock at /main") {
			t.Errorf("%s: it reports %q", name, said)
		}
		u.Process.Kill()
	}
}
