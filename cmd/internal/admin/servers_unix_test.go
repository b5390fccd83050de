//go:build linux || darwin

package admin_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster"
)

// zooctl runs a command line against servers and returns its exit code and combined output.
func zooctl(t *testing.T, servers, line string) (code int, text string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-z", servers}, strings.Fields(line)...)...)
	cmd.Env = cmdtest.Env(t.TempDir())
	out, err := cmd.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode(), string(out)
	}
	require.NoError(t, err, "running %q", line)
	return 0, string(out)
}

// expectExit runs a command line, stops the test unless it exits with want, and returns its combined output.
func expectExit(t *testing.T, want int, servers, line string) string {
	t.Helper()
	code, text := zooctl(t, servers, line)
	require.Equal(t, want, code, "exit code of %q:\n%s", line, text)
	return text
}

// TestCommandsReportThatServerIsNotZooKeeper points each command at an HTTP server. The error must explain the
// problem without echoing the server's response.
func TestCommandsReportThatServerIsNotZooKeeper(t *testing.T) {
	addr := tcptest.Serve(t, testport.Listen(t), func(c net.Conn) {
		_, _ = io.ReadFull(c, make([]byte, 4))
		_, _ = io.WriteString(c, "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n")
	})
	for line, want := range map[string]int{
		"health": 1, "health -o nagios": 2, "doctor": 69, "sessions": 69, "admin mntr": 69, "config": 69,
		"top -n 1 --interval 10ms -o json --connect-timeout 1m": 0,
	} {
		status, out := zooctl(t, addr, line)
		assert.Equal(t, want, status, "exit code of %q:\n%s", line, out)
		assert.NotContains(t, out, "HTTP", "output of %q", line)
		assert.Contains(t, out, "the peer does not speak ZooKeeper's protocol", "output of %q", line)
	}
}

// member holds a server's server.N configuration line and its client address.
type member struct{ line, client string }

// newMember reserves ports for the server with the given ID.
func newMember(t *testing.T, id int) member {
	t.Helper()
	var ports []any
	for range 3 {
		port, err := testport.Reserve()
		require.NoError(t, err)
		ports = append(ports, port)
	}
	return member{fmt.Sprintf("server.%d=127.0.0.1:%d:%d:participant;127.0.0.1:%d", append([]any{id}, ports...)...), fmt.Sprintf("127.0.0.1:%d", ports[2])}
}

// startMember runs the server with the given ID until the test finishes.
func startMember(t *testing.T, id int, members []member) {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "zoo.cfg")
	text := fmt.Sprintf("tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=%s\nreconfigEnabled=true\nskipACL=yes\nadmin.enableServer=false\n4lw.commands.whitelist=*\n", dir)
	for _, m := range members {
		text += m.line + "\n"
	}
	require.NoError(t, errors.Join(os.WriteFile(filepath.Join(dir, "myid"), fmt.Appendln(nil, id), 0o600), os.WriteFile(file, []byte(text), 0o600)))

	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- localcluster.Serve(ctx, localcluster.ServeOptions{Config: file, Log: io.Discard}) }()
	t.Cleanup(func() {
		cancel()
		assert.NoError(t, <-done)
	})
}

// TestReconfigAddsANewServer adds a fourth server to a running ensemble and then removes it.
func TestReconfigAddsANewServer(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir()) // the servers store their shared secret here

	var members []member
	var servers []string
	for id := 1; id <= 4; id++ {
		members = append(members, newMember(t, id))
		servers = append(servers, members[id-1].client)
	}
	three, four := strings.Join(servers[:3], ","), strings.Join(servers, ",")
	awaitHealthy := func(servers string) {
		t.Helper()
		testwait.Until(t, servers+" are healthy", func() bool { code, _ := zooctl(t, servers, "health"); return code == 0 })
	}

	for id := 1; id <= 3; id++ {
		startMember(t, id, members[:3])
	}
	awaitHealthy(three)

	joining := newMember(t, 5).line + " " + newMember(t, 6).line + " " + newMember(t, 7).line
	out := expectExit(t, 75, three, "reconfig add "+joining)
	assert.Contains(t, out, "3 of its 6 voters; IDs of the servers that are not serving or not asked: 5, 6, 7", "error from adding three stopped servers")

	startMember(t, 4, members)
	require.Contains(t, expectExit(t, 0, three, "reconfig add "+members[3].line), "\n4\tparticipant\t", "members after adding server 4")
	awaitHealthy(four)
	_, want := zooctl(t, servers[0], "get /zookeeper/config")
	_, got := zooctl(t, servers[3], "get /zookeeper/config")
	assert.Equal(t, want, got, "configuration on the new server")

	require.NotContains(t, expectExit(t, 0, servers[3], "reconfig rm 4 --force"), "\n4\t", "members after removing server 4")
	awaitHealthy(three)
}

func TestReconfigReportsMissingPermission(t *testing.T) {
	t.Parallel()
	servers := testzk.Embedded(t, 3, func(c *server.Config) { c.Reconfig = true })
	assert.Contains(t, expectExit(t, 77, servers, "reconfig rm 3 --force"), "reconfig requires write permission on /zookeeper/config", "error from reconfig")
}

// TestReconfigReportsWhetherChangeWasAppliedAfterConnectionLoss checks that reconfig reads the member list to find out
// whether its change was applied.
func TestReconfigReportsWhetherChangeWasAppliedAfterConnectionLoss(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	servers := testzk.Embedded(t, 3, func(c *server.Config) { c.Reconfig, c.SkipACL, c.TickTime = true, true, 100*time.Millisecond })
	one, _, _ := strings.Cut(servers, ",")

	// Make "reconfig add" outlast its 300ms session timeout by adding a server that is not running. The leader waits
	// one second for that server, and sends the client no replies in the meantime.
	add, code, text := "reconfig add --force --session-timeout 300ms "+newMember(t, 4).line, 0, ""
	testwait.Until(t, "the short session survives long enough to send the change", func() bool {
		if code, text = zooctl(t, one, add); code != 79 {
			return true
		}
		_, members := zooctl(t, one, "config")
		require.NotContains(t, members, "\n4\t", "members after reconfig reported a lost session: %s", text)
		return false
	})
	assert.Zero(t, code, "exit code of a reconfig that takes longer than the session timeout: %s", text)
	assert.Contains(t, text, "\n4\tparticipant\t", "members after adding server 4")

	proxy := wiretest.NewProxy(t, one)
	proxy.CutReply(wire.OpReconfig)
	assert.NotContains(t, expectExit(t, 0, proxy.Addr, "reconfig rm 4 --force"), "\n4\t", "members after a lost reply")

	proxy.CutRequest(wire.OpReconfig)
	assert.Contains(t, expectExit(t, 69, proxy.Addr, "reconfig rm 3 --force"), "the members are unchanged", "error after a lost request")
}

// A proxy closes the connection instead of forwarding the first reconfig request, and answers the next two with
// SessionExpired. zooctl must report that the ensemble's membership has not changed.
func TestFailedReconfigReportsThatMembersAreUnchanged(t *testing.T) {
	t.Parallel()
	servers := testzk.Embedded(t, 3, func(c *server.Config) { c.Reconfig, c.SkipACL = true, true })
	var reconfigs atomic.Int32
	proxy := faultproxy.New(t, testzk.First(servers), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op != wire.OpReconfig {
			return faultproxy.Fate{}
		}
		switch reconfigs.Add(1) {
		case 1:
			return faultproxy.Fate{Cut: true}
		case 2, 3:
			return faultproxy.Fate{Code: wire.CodeSessionExpired}
		}
		return faultproxy.Fate{}
	}})

	text := expectExit(t, 69, proxy.Addr, "reconfig rm 3 --force")
	assert.Contains(t, text, "the members are unchanged", "error from reconfig")
	assert.Equal(t, 1, strings.Count(text, "waiting for it to finish"), "number of waiting notices in:\n%s", text)
}
