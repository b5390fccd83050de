//go:build linux || darwin

package admin_test

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/doctor"
)

// TestWhatIfHoldsWhenTheServerIsKilled asks --whatif in several ways, kills the server, and writes.
func TestWhatIfHoldsWhenTheServerIsKilled(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	testkind.SlowOnApache(t)
	t.Parallel()
	for name, c := range map[string]struct {
		layout
		losses []string // in each round the servers are killed one after the other, and then started again
	}{
		"three":    {layout{}, []string{"leader leader", "1 2"}},
		"observer": {layout{observer: true, listed: true}, []string{"4 leader", "1 4", "leader 2"}},
		"weights":  {layout{listed: true, lines: "group.1=1:2:3\nweight.1=3\nweight.2=1\nweight.3=1\n"}, []string{"leader", "2 3", "1"}},
	} {
		for whitelist, line := range map[string]string{"stock": "", "open": "4lw.commands.whitelist=*\n"} {
			t.Run(name+"/"+whitelist, func(t *testing.T) {
				if c.lines != "" {
					testkind.Apache(t, "embedded servers have no weights")
				}
				t.Parallel()
				l := c.layout
				l.lines += line
				e := startProcesses(t, l)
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

// checkLoss compares the answers for the loss of a server with what happens. It returns whether writes go on.
func checkLoss(t *testing.T, e *processes, l layout, balancer, victim string) bool {
	t.Helper()
	running := slices.Sorted(maps.Keys(e.running))
	views := []struct {
		name, servers, flags string
		mustTell             bool
	}{
		{"all addresses", e.servers(), "", true},
		{"the leader's address", e.clients[e.settle()-1], "", false},
		{"a balancer", balancer, "", false},
		{"a balancer and --discover", balancer, " --discover", l.listed},
	}
	answers := make([]string, len(views))
	for i, v := range views {
		answers[i] = steadyAnswer(t, e, v.servers, "doctor --quiet -o json --connect-timeout 1m --whatif lose="+victim+v.flags)
	}
	id, err := strconv.Atoi(victim)
	if err != nil {
		id = e.settle()
	}
	if e.running[id] != nil {
		e.kill(id)
	}
	truth := doctor.Stops
	if writes(t, e, slices.Contains(answers, doctor.GoesOn)) {
		truth = doctor.GoesOn
	}
	t.Logf("running %v, lose=%s (server %d): %s; answers %q", running, victim, id, truth, answers)
	for i, v := range views {
		if answers[i] != truth && (v.mustTell || answers[i] != doctor.CannotTell) {
			t.Errorf("running %v, lose=%s, asked through %s: %q, but the ensemble %s", running, victim, v.name, answers[i], truth)
		}
	}
	return truth == doctor.GoesOn
}

// steadyAnswer returns the answer of --whatif for servers at rest. On a busy machine a server can drop out for a
// moment, which rightly makes the answer worse, so such an answer has to come twice in a row.
func steadyAnswer(t *testing.T, e *processes, servers, line string) string {
	t.Helper()
	for last := ""; ; {
		e.settle()
		code, text := zooctl(t, servers, line)
		var loss doctor.Loss
		if err := json.Unmarshal([]byte(text), &loss); err != nil || (code == 0) != (loss.Answer == doctor.GoesOn) {
			t.Fatalf("%s: status %d, %v\n%s", line, code, err, text)
		}
		if loss.Answer == doctor.GoesOn || loss.Answer == last {
			return loss.Answer
		}
		last = loss.Answer
	}
}

// writes reports whether the ensemble takes a write. If none is expected, it tries for the time of several
// elections.
func writes(t *testing.T, e *processes, expected bool) bool {
	t.Helper()
	limit := map[string]string{"embedded": "1s", "apache": "15s"}[clustertest.Engine()]
	if expected {
		limit = "1m"
	}
	for range 3 { // a write is cut if the election begins after it
		code, _ := zooctl(t, e.servers(), "set / x --connect-timeout "+limit+" --timeout "+limit)
		if code == 0 || (!expected && code != 74) {
			return code == 0
		}
	}
	return false
}

// TestEveryFormatSaysWhatWasNotAsked: one server's address, and the stock whitelist.
func TestEveryFormatSaysWhatWasNotAsked(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	testkind.Embedded(t, "the formats are the same for all servers")
	t.Parallel()
	one := startProcesses(t, layout{listed: true}).clients[0]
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
		{"reconfig rm 3", 75, `(?s)not asked: servers 2, 3.*1 of its 2 voters; IDs of the servers that are not serving: 2`},
		{"health --discover -o nagios", 0, `^ZOOKEEPER OK - 3 of 3 servers serve; not seen: the figures of mntr \|`},
		{"doctor --discover --whatif lose=1", 0, `answer\tgoes on`},
		{"top --discover -n 1 --interval 10ms", 0, `(?s)(\t(leader|follower)\t.*){3}`},
		{"reconfig rm 3 --discover", 69, `reconfigEnabled`},
	} {
		code, text := zooctl(t, one, c.line+" --connect-timeout 1m")
		if code != c.code || !regexp.MustCompile(c.want).MatchString(text) {
			t.Errorf("%s: status %d, want %d and %s\n%s", c.line, code, c.code, c.want, text)
		}
	}
}

func TestVerdictComesFirstOnATerminal(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Embedded(t, 3, func(c *server.Config) { c.Words, c.PeerTick = []string{"srvr"}, time.Second/5 })
	for line, want := range map[string]string{
		"health":                      "The ensemble is healthy: 3 of 3 servers serve.",
		"doctor":                      "Doctor found no problems in the servers and ",
		"doctor --whatif lose=leader": "The ensemble goes on without 127.0.0.1:",
		"doctor --whatif lose=1,2":    "The ensemble stops without 127.0.0.1:",
	} {
		cmd := exec.Command(os.Args[0], strings.Fields(line+" --connect-timeout 1m -z "+servers)...) //nolint:gosec // this program
		cmd.Env = append(os.Environ(), "HOME="+t.TempDir(), "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "ZOOCTL_SERVERS=", "TERM=xterm-256color",
			"ZOOCTL_TEST_MAIN=yes", "GORACE=atexit_sleep_ms=0")
		s := screentest.Start(t, cmd, 200, 50)
		s.Shows("Not ") // the notes come last
		if text := s.Text(); !strings.HasPrefix(text, want) || strings.Contains(text, "zooctl:") {
			t.Errorf("%s:\n%s", line, text)
		}
	}
}
