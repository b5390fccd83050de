package peers_test

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// TestProxyIsTransparentToThirdPartyClients checks that each client gets the same results through 'zooctl proxy', and
// that the proxy's request count matches the servers'.
func TestProxyIsTransparentToThirdPartyClients(t *testing.T) {
	testkind.Tools(t)
	testkind.Repeated(t)
	apache, zooctl := start(t, localcluster.Spec{Size: 3, Engine: "apache"}), buildZooctl(t)

	for _, p := range append([]peer{gozk}, withTools...) {
		t.Run(p.name, func(t *testing.T) {
			if (p.name == "curator" || p.name == "kazoo") && !testkind.Nightly() {
				t.Skip("takes minutes, so it runs only in the nightly groups")
			}

			before := apache.received(t)
			through, stop := apache.throughProxy(t, zooctl)
			checkTranscript(t, p.file(), "the proxy", p.transcript(t, through), p.lines)

			counted, lost := stop()
			if p.name == "kazoo" {
				before-- // kazoo sends one invalid admin command, which the servers do not count
			}
			if !p.killsServers {
				apache.compareCounts(t, before, counted, lost)
			}
		})
	}

	t.Run("a lost reply", func(t *testing.T) { checkLocksAfterLostReply(t, apache, zooctl) })

	// Some client programs kill a server, and that server loses its request count. The counts of the proxy and the
	// servers are therefore comparable only up to the first kill. These programs run last, because they leave znodes
	// behind.
	for _, p := range withTools {
		if p.killsServers && testkind.Nightly() {
			t.Run(p.name+" until it kills a server", func(t *testing.T) { countUntilFirstKill(t, p, apache, zooctl) })
		}
	}
}

func countUntilFirstKill(t *testing.T, p peer, e ensemble, zooctl string) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	before := e.received(t)
	through, stop := e.throughProxy(t, zooctl)
	through.killClientInstead = true
	out, err := p.run(t, ctx, through)
	require.ErrorIs(t, err, errClientKilled, "running %s, which printed:\n%s", p.name, out)

	counted, lost := stop()
	e.compareCounts(t, before, counted, lost)
}

// compareCounts checks that the servers received as many requests as the proxy counted. The servers' count may be lower
// by up to "lost", the number of requests that got no reply. The argument "before" is the servers' count when the proxy
// started.
func (e ensemble) compareCounts(t *testing.T, before, counted, lost int) {
	t.Helper()
	// e.received sends one "srvr" request to each server, so subtract those requests. The expected count is a range,
	// because a request that got no reply may or may not have reached a server.
	got := e.received(t) - before - len(strings.Split(e.servers, ","))
	t.Logf("the proxy counts %d requests, of which %d are lost; the servers count %d", counted, lost, got)
	assert.LessOrEqual(t, got, counted, "requests that the servers received")
	assert.GreaterOrEqual(t, got, counted-lost, "requests that the servers received")
}

// checkLocksAfterLostReply checks that a lost reply deadlocks a naive lock implementation, but not zooctl's.
func checkLocksAfterLostReply(t *testing.T, e ensemble, zooctl string) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	const rule = "lose-reply create /locks/job/* once"
	naive := []string{"../../../.cache/venv/bin/python", "-B", "kazoo/naive_lock.py", "/locks/job"}
	for _, k := range []struct {
		flags, argv []string
		code        int
		want        string
	}{
		{nil, naive, 0, `^locked\n`},
		{[]string{"--fault", rule}, naive, 1, `(?s)^deadlock: .*lose-reply  create /locks/job/lock-.*to repeat them`},
		{[]string{"--fault", rule}, []string{zooctl, "lock", "run", "/locks/job", "--", "echo", "locked"}, 0, `(?s)^locked\n.*disturbed 1 of`},
	} {
		cmd := exec.CommandContext(ctx, zooctl, slices.Concat([]string{"-z", e.servers, "proxy"}, k.flags, []string{"--"}, k.argv)...)
		cmd.Env = ownHome(t)
		var stderr strings.Builder
		cmd.Stderr = &stderr
		stdout, _ := cmd.Output()
		out := string(stdout) + stderr.String()

		assert.Equal(t, k.code, cmd.ProcessState.ExitCode(), "exit code of %s\n%s", cmd, out)
		assert.Regexp(t, k.want, out, "output of %s", cmd)
	}
}

func ownHome(t *testing.T) []string {
	home := t.TempDir()
	return append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home, "XDG_CONFIG_HOME="+home)
}

// throughProxy starts 'zooctl proxy' and returns a copy of e that connects through the proxy. The returned function
// stops the proxy, and reports how many requests the proxy saw and how many of them got no reply.
func (e ensemble) throughProxy(t *testing.T, zooctl string) (through ensemble, stop func() (requests, lost int)) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), zooctl, "-z", e.servers, "proxy", "--summary", "-o", "json")
	cmd.Env, cmd.Stderr = ownHome(t), t.Output()
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	require.NoError(t, err)
	t.Cleanup(func() { cmd.Wait() })

	lines := json.NewDecoder(stdout)
	var listening struct{ Connect string }
	require.NoError(t, lines.Decode(&listening))
	e.servers = listening.Connect

	return e, func() (requests, lost int) {
		cmd.Process.Signal(syscall.SIGTERM)
		var summary struct {
			Total struct {
				Count  int
				Errors struct{ Lost int }
			}
		}
		require.NoError(t, lines.Decode(&summary))
		// Every client under test sends at least 48 requests, so a much lower count means that the proxy missed some.
		assert.GreaterOrEqual(t, summary.Total.Count, 40, "requests through the proxy")
		return summary.Total.Count, summary.Total.Errors.Lost
	}
}

// received returns the total number of packets that the servers have received.
func (e ensemble) received(t *testing.T) (sum int) {
	t.Helper()
	for server := range strings.SplitSeq(e.servers, ",") {
		text, err := ops.FourLetterWord(t.Context(), server, nil, "srvr")
		m := regexp.MustCompile(`Received: (\d+)`).FindStringSubmatch(text)
		require.NotNil(t, m, "packet count in the srvr reply %q from %s (error: %v)", text, server, err)
		n, _ := strconv.Atoi(m[1])
		sum += n
	}
	return sum
}
