//go:build linux || darwin

package e2e_test

import (
	"net"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestSIGHUPDoesNotTerminateElectionCandidateOrLeader(t *testing.T) {
	handleSignalsInChildren(t)

	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	leader := cmdtest.AcquireLock(t, c, "/e")
	l := cmdtest.Start(t, servers, "elect", "run", "/e", "--rejoin", "--", "sh", "-c", "trap 'exit 0' HUP; echo leads; while :; do sleep 0.05; done")
	cmdtest.AwaitContenders(t, c, "/e", 2)

	l.Signal(syscall.SIGHUP)
	cmdtest.ReleaseLock(t, leader)
	terms := func() int { return strings.Count(l.OutputSoFar(), "leads") }
	testwait.Until(t, "the standby becomes the leader", func() bool { return terms() >= 1 })

	l.Signal(syscall.SIGHUP)
	testwait.Until(t, "the command becomes the leader again", func() bool { return terms() >= 2 })

	l.Signal(syscall.SIGTERM)
	l.ExpectExit(143)
}

func TestLongRunningCommandsNotifySystemdWhenReady(t *testing.T) {
	testkind.Linux(t, "systemd")
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	defer cmdtest.ReleaseLock(t, cmdtest.AcquireLock(t, c, "/e"))

	for line, status := range map[string]string{
		"elect run /e":    "waiting for leadership at /e",
		"queue work /q":   "working on the queue /q",
		"pool worker /p":  "working in the pool /p",
		"pool shard /s a": "sharing the keys of /s",
		"group join /g":   "member of /g",
		"watch /w":        "watching /w",
		"mirror /e " + filepath.Join(t.TempDir(), "copy"): "mirroring /e",
	} {
		name := "@" + recipelayout.NewID()
		socket, err := net.ListenPacket("unixgram", name)
		require.NoError(t, err)
		t.Setenv("NOTIFY_SOCKET", name)

		l := cmdtest.Start(t, servers, append(strings.Fields(line), "--", "sleep", "1000")...)

		socket.SetDeadline(time.Now().Add(testwait.Timeout))
		got := make([]byte, 1000)
		n, _, err := socket.ReadFrom(got)
		assert.NoError(t, err, "reading the notification from %q", line)
		assert.Equal(t, "READY=1\nSTATUS="+status+"\n", string(got[:n]), "notification from %q", line)

		socket.Close()
		l.Signal(syscall.SIGTERM)
		l.Wait()
	}
}
