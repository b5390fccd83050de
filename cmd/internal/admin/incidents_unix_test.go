//go:build linux || darwin

package admin_test

import (
	"io"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/tcptest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/text/palette"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
)

// onTerminal runs a command line on a wide terminal, and returns the screen once it shows last.
func onTerminal(t *testing.T, servers, line, last string) string {
	t.Helper()
	cmd := cmdtest.Command(t.TempDir(), strings.Fields(line+" -z "+servers)...)
	cmd.Env = append(cmd.Env, "TERM=xterm-256color")

	s := screentest.Start(t, cmd, 500, 50)
	s.Shows(last)
	return s.Text()
}

func allowOnlySrvr(c *server.Config) { c.Words = []string{"srvr"} }

func TestDoctorSummaryCountsOnlyAskedServers(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	one := testzk.First(testzk.Embedded(t, 3, allowOnlySrvr))

	out := onTerminal(t, one, "doctor", "not asked")
	assert.Regexp(t, `^Doctor found no problems in 1 of 3 servers and \d+ znodes; add --discover`, out, "summary")
}

func TestWhitelistNoteSuggestsAdminPort(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	admin := testport.Listen(t)
	address := testzk.Embedded(t, 1, func(c *server.Config) { c.Words, c.Admin = []string{"srvr"}, admin })
	port := strconv.Itoa(admin.Addr().(*net.TCPAddr).Port)

	for _, command := range []string{"health", "doctor"} {
		assert.Contains(t, expectExit(t, 0, address, command), "add --admin-port 8080", "output of %s", command)
		assert.NotRegexp(t, "whitelist|--admin-port", expectExit(t, 0, address, command+" --admin-port "+port), "output of %s --admin-port", command)
	}
}

func TestHealthExplainsConnectionLimitOfThisHost(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	address := testzk.Embedded(t, 1, func(c *server.Config) { c.MaxConns = 1 })
	testzk.Dial(t, address)

	out := onTerminal(t, address, "health --connect-timeout 5s", "follow its advice")
	assert.Contains(t, out, "The ensemble is down", "verdict")
	assert.Contains(t, out, "other hosts can still use "+address, "explanation")
	assert.Contains(t, out, "Only one address was asked", "explanation")
}

func TestHealthSuggestsDoctorOnlyForAProblem(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	address := testzk.Embedded(t, 1, allowOnlySrvr)
	var repaired atomic.Bool
	gate := tcptest.Serve(t, testport.Listen(t), func(c net.Conn) {
		if repaired.Load() {
			tcptest.Forward(c, address)
			return
		}

		word := make([]byte, 4)
		_, _ = io.ReadFull(c, word)
		if isWord := word[0] != 0; isWord {
			_, _ = io.WriteString(c, "This ZooKeeper instance is not currently serving requests\n")
		}
	})

	broken := onTerminal(t, gate, "health --discover", "follow its advice")
	assert.NotRegexp(t, "maxClientCnxns|timed out", broken, "output for a server without a quorum")

	repaired.Store(true)
	assert.NotRegexp(t, "doctor|one address", onTerminal(t, gate, "health", "--admin-port"), "output for a healthy server")

	// The terminal capitalizes the hint.
	hint := strings.Join(strings.Fields(strings.Replace(broken, "To find", "to find", 1)), " ")
	assert.Contains(t, hinttest.Follow(t, "admin.findCauses", hint), "no-redundancy", "output of the suggested command")
}

func TestDoctorSuggestsATimeoutThatRevealsSlowWrites(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	member := testzk.First(testzk.Embedded(t, 3, allowOnlySrvr))
	slow := faultproxy.New(t, member, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpMulti {
			await.Sleep(t.Context(), 2500*time.Millisecond)
		}
		return faultproxy.Fate{}
	}})
	const line = "--connect-timeout 2s"

	assert.Contains(t, onTerminal(t, slow.Addr, "health "+line, "follow its advice"), "slow disks", "output of health")
	limit := hinttest.Values(t, "doctor.waitLonger", expectExit(t, 69, slow.Addr, "doctor "+line))["limit"]
	assert.Contains(t, expectExit(t, 1, slow.Addr, "doctor --connect-timeout "+limit), "slow-writes", "output of doctor with the suggested timeout")
}

func TestDoctorSummarySuggestsDiscoverDespiteFindings(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	all := testzk.Embedded(t, 3, allowOnlySrvr)
	one := testzk.First(all)

	expectExit(t, 0, one, "create -p /full/a/b")
	expectExit(t, 0, one, "quota set /full --hard-znodes 3")
	out := onTerminal(t, one, "doctor", "not asked")
	assert.Regexp(t, `^Doctor found 1 warning in 1 of 3 servers and \d+ znodes; add --discover`, out, "summary with a finding")

	expectExit(t, 0, one, "create /closed")
	expectExit(t, 0, one, "acl set /closed world:anyone:a --yes")
	out = onTerminal(t, one, "doctor", "not authorized")
	assert.Regexp(t, `^Doctor found 1 warning in 1 of 3 servers .*could not read all znodes; add --discover`, out, "summary of a partial scan")

	out = onTerminal(t, all, "doctor", "not authorized")
	assert.Regexp(t, `^Doctor found 1 warning in 3 servers .*could not read all znodes\.`, out, "summary if all servers were asked")
}

func TestHintsLeadFromTheLeaderToADeadMember(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startProcessEnsemble(t, layout{listed: true, lines: "4lw.commands.whitelist=*\n"})
	leaderID := e.awaitLeader()
	deadID := leaderID%3 + 1
	leader, dead := e.clients[leaderID-1], e.clients[deadID-1]

	e.kill(deadID)
	testwait.Until(t, "the leader notices the loss", func() bool {
		_, out := zooctl(t, leader, "health")
		return strings.Contains(out, "degraded")
	})

	// The terminal capitalizes the hint.
	screen := onTerminal(t, leader, "health", "follow its advice")
	hint := strings.Join(strings.Fields(strings.Replace(screen, "To find", "to find", 1)), " ")
	step, err := hinttest.Find("admin.findCauses", hint)
	require.NoError(t, err)
	assert.Contains(t, runFailingHint(t, step), dead, "output of %s", step.Line)

	assert.NotContains(t, onTerminal(t, e.servers(), "health", "follow its advice"), "--discover", "output if all servers were asked")

	step, err = hinttest.Find("doctor.showAllMembers", expectExit(t, 1, leader, "doctor"))
	require.NoError(t, err)
	assert.Contains(t, runFailingHint(t, step), dead, "output of %s", step.Line)

	assert.NotContains(t, expectExit(t, 1, e.servers(), "doctor"), "--discover", "output if all servers were asked")
}

// runFailingHint runs a suggested command that must exit with code 1, and returns its output.
func runFailingHint(t *testing.T, step hinttest.Step) string {
	t.Helper()
	sh := exec.CommandContext(t.Context(), hinttest.Shell(), "-c", step.Line)

	// The default ensemble is invalid, so the command must select one itself.
	sh.Env = append(sh.Environ(), "ZOOCTL_SERVERS=,")

	out, err := sh.CombinedOutput()
	require.EqualError(t, err, "exit status 1", "result of %s:\n%s", step.Line, out)
	return string(out)
}

func TestHealthColoursABadVerdictAndKeepsItsHintOnOneLine(t *testing.T) {
	t.Parallel()
	hangsUp := tcptest.Serve(t, testport.Listen(t), func(c net.Conn) { _ = c.Close() })
	cmd := cmdtest.Command(t.TempDir(), "health")
	cmd.Env = append(cmd.Env, "TERM=xterm-256color", "NO_COLOR=", "ZOOCTL_SERVERS="+hangsUp, cmdtest.DefaultConnectTimeout)

	s := screentest.Start(t, cmd, 80, 24)
	s.Shows("follow its advice.")
	assert.Contains(t, s.Text(), "To find the cause, run 'zooctl doctor' and follow its advice.", "hint")
	assert.Contains(t, s.Seen(), palette.Bad.Paint("The ensemble is down: 0 of 1 servers serve."), "verdict")
}

func TestDoctorDoesNotPresentMissingChecksumsAsAFault(t *testing.T) {
	t.Parallel()
	servers := testzk.Embedded(t, 3, func(c *server.Config) { c.Words = []string{"*"} })

	out := onTerminal(t, servers, "doctor", "replicas-differ")
	assert.Contains(t, out, ": the server has no checksums of its tree, which is normal", "note")
	assert.NotContains(t, out, "missing or incomplete", "note")
}
