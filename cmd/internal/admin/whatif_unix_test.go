//go:build linux || darwin

package admin_test

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/ops/doctor"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestDoctorPredictsWhetherEnsembleAcceptsWritesAfterServerIsKilled asks 'doctor --whatif' whether the ensemble would
// survive the loss of a server. It then kills that server and checks the prediction with a write.
func TestDoctorPredictsWhetherEnsembleAcceptsWritesAfterServerIsKilled(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	testkind.SlowOnApache(t)
	t.Parallel()

	for name, c := range map[string]struct {
		layout
		losses []string // each entry lists servers to kill in order; all are restarted before the next entry
	}{
		"three":    {layout{}, []string{"leader leader", "1 2"}},
		"observer": {layout{observer: true, listed: true}, []string{"4 leader", "1 4", "leader 2"}},
		"weights":  {layout{listed: true, lines: "group.1=1:2:3\nweight.1=3\nweight.2=1\nweight.3=1\n"}, []string{"leader", "2 3", "1"}},
	} {
		for whitelist, line := range map[string]string{"default whitelist": "", "full whitelist": "4lw.commands.whitelist=*\n"} {
			t.Run(name+"/"+whitelist, func(t *testing.T) {
				if c.lines != "" {
					testkind.Apache(t, "embedded servers have no weights")
				}
				t.Parallel()

				l := c.layout
				l.lines += line
				e := startProcessEnsemble(t, l)
				balancer := e.balancer()

				for _, round := range c.losses {
					e.startAll()
					for victim := range strings.FieldsSeq(round) {
						if !checkLoss(t, e, l, balancer, victim) {
							break
						}
					}
				}
			})
		}
	}
}

// checkLoss kills the server identified by the victim argument, and checks that 'doctor --whatif' predicted the effect.
// It reports whether the ensemble accepts writes afterwards.
func checkLoss(t *testing.T, e *processEnsemble, l layout, balancer, victim string) bool {
	t.Helper()
	running := slices.Sorted(maps.Keys(e.running))
	views := []struct {
		name, servers, flags string
		mustPredict          bool
	}{
		{"all addresses", e.servers(), "", true},
		{"the leader's address", e.clients[e.awaitLeader()-1], "", false},
		{"a balancer", balancer, "", false},
		{"a balancer and --discover", balancer, " --discover", l.listed},
	}

	answers := make([]string, len(views))
	for i, v := range views {
		answers[i] = steadyAnswer(t, e, v.servers, "doctor --quiet -o json --whatif lose="+victim+v.flags)
	}

	id, err := strconv.Atoi(victim)
	if err != nil {
		id = e.awaitLeader()
	}
	if e.running[id] != nil {
		e.kill(id)
	}

	truth := doctor.Stops
	if acceptsWrites(t, e, slices.Contains(answers, doctor.GoesOn)) {
		truth = doctor.GoesOn
	}
	t.Logf("running %v, lose=%s (server %d): %s; answers %q", running, victim, id, truth, answers)

	for i, v := range views {
		if answers[i] != truth && (v.mustPredict || answers[i] != doctor.CannotTell) {
			t.Errorf("with servers %v running, --whatif lose=%s through %s answered %q, want %q", running, victim, v.name, answers[i], truth)
		}
	}
	return truth == doctor.GoesOn
}

// steadyAnswer runs "doctor --whatif" and returns its prediction of whether the ensemble would survive a server
// failure. A negative or uncertain prediction is returned only after it occurs twice in a row, because a server can
// briefly leave the quorum on a busy machine.
func steadyAnswer(t *testing.T, e *processEnsemble, servers, line string) string {
	t.Helper()
	for last := ""; ; {
		e.awaitLeader()
		code, text := zooctl(t, servers, line)
		var loss doctor.Loss
		require.NoError(t, json.Unmarshal([]byte(text), &loss), "decoding the output of %q (exit code %d):\n%s", line, code, text)
		require.Equal(t, loss.Answer == doctor.GoesOn, code == 0, "whether %q succeeds (exit code %d):\n%s", line, code, text)
		if loss.Answer == doctor.GoesOn || loss.Answer == last {
			return loss.Answer
		}
		last = loss.Answer
	}
}

// acceptsWrites reports whether a write to the ensemble succeeds. If the caller expects the write to fail, it passes
// expected=false, which shortens the timeout to keep the test fast.
func acceptsWrites(t *testing.T, e *processEnsemble, expected bool) bool {
	t.Helper()
	limit := map[string]string{"embedded": "1s", "apache": "15s"}[clustertest.Engine()]
	if expected {
		limit = "1m"
	}

	for range 3 { // retry, because a leader election can interrupt the write
		code, _ := zooctl(t, e.servers(), "set / x --connect-timeout "+limit+" --timeout "+limit)
		if code == 0 || (!expected && code != 74) {
			return code == 0
		}
	}
	return false
}

// Commands such as "zooctl health" get the address of only one of three servers. In every output format, they must say
// that the other two servers were not queried. The servers use the default whitelist of four-letter words.
func TestAdminCommandsReportWhichServersWereNotQueried(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	testkind.Embedded(t, "the formats are the same for all servers")
	t.Parallel()
	one := startProcessEnsemble(t, layout{listed: true}).clients[0]

	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"health", 1, `(?s)\nunknown\t-\t.*not asked: servers 2, 3`},
		{"health -o json", 1, `"verdict":"unknown".*"voters":3,"in_sync":null,"unasked":2,"gaps":\["not asked: servers 2, 3`},
		{"health -o nagios", 3, `^ZOOKEEPER UNKNOWN - 1 of 3 servers serve, 2 not seen; .*not asked: servers 2, 3.*mntr \|`},
		{"health -o prometheus", 1, `(?s)zooctl_health 3\n.*zooctl_unasked_servers 2\n.*what="mntr"} 1\n`},
		{"doctor", 0, `not checked on server 2, server 3: .*; skipped diagnostic rules: server-trouble, quorum-margin`},
		{"doctor -o json", 0, `"servers":\["server 2","server 3"\]`},
		{"doctor --whatif lose=1", 1, `(?s)not asked: servers 2, 3.*\nclients\t-\nsessions\t-\nanswer\tcannot tell\n`},
		{"doctor --whatif lose=1 -o json", 1, `"answer":"cannot tell".*"left":null,.*"moving":null`},
		{"top -n 1 --interval 10ms -o json", 0, `(?s)not asked: servers 2, 3.*"unasked":2`},
		{"sessions", 0, `not asked: servers 2, 3`},
		{"reconfig rm 3", 75, `(?s)not asked: servers 2, 3.*1 of its 2 voters; IDs of the servers that are not serving or not asked: 2`},
		{"health --discover -o nagios", 0, `^ZOOKEEPER OK - 3 of 3 servers serve; not seen: the figures of mntr \|`},
		{"doctor --discover --whatif lose=1", 0, `answer\tgoes on`},
		{"top --discover -n 1 --interval 10ms", 0, `(?s)(\t(leader|follower)\t.*){3}`},
		{"reconfig rm 3 --discover", 69, `reconfigEnabled`},
	} {
		line := c.line + " --connect-timeout " + testwait.Timeout.String() // pass the flag, because top ignores ZOOCTL_CONNECT_TIMEOUT
		status, out := zooctl(t, one, line)
		assert.Equal(t, c.code, status, "exit code of %q:\n%s", line, out)
		assert.Regexp(t, c.want, out, "output of %q", line)
	}
}

func TestHealthAndDoctorCommandsPrintSummaryFirstOnTerminal(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := testzk.Embedded(t, 3, func(c *server.Config) { c.Words, c.PeerTick = []string{"srvr"}, time.Second/5 })

	for line, want := range map[string]string{
		"health":                      "The ensemble is healthy: 3 of 3 servers serve.",
		"doctor":                      "Doctor found no problems in 3 servers and ",
		"doctor --whatif lose=leader": "The ensemble goes on without 127.0.0.1:",
		"doctor --whatif lose=1,2":    "The ensemble stops without 127.0.0.1:",
	} {
		cmd := cmdtest.Command(t.TempDir(), strings.Fields(line+" -z "+servers)...)
		cmd.Env = append(cmd.Env, "TERM=xterm-256color")
		s := screentest.Start(t, cmd, 200, 50)
		s.Shows("Not ") // wait for the end of the output, which lists the skipped checks

		out := s.Text()
		assert.Regexp(t, "^"+regexp.QuoteMeta(want), out, "output of %q", line)
		assert.NotContains(t, out, "zooctl:", "output of %q", line)
	}
}
