package peers_test

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

var allThroughProxy = flag.Bool("all-through-proxy", false, "run Curator and kazoo through the proxy, too, and count the requests of all; takes minutes")

// TestPeersThroughTheProxy: each client says what it says without the proxy, and the proxy counts as many
// requests as Apache's servers.
func TestPeersThroughTheProxy(t *testing.T) {
	testkind.Tools(t)
	testkind.Repeated(t)
	apache, zooctl := start(t, localcluster.Spec{Size: 3, Engine: "apache"}), buildZooctl(t)
	for _, p := range append([]peer{gozk}, withTools...) {
		t.Run(p.name, func(t *testing.T) {
			if (p.name == "curator" || p.name == "kazoo") && !*allThroughProxy {
				t.Skip("needs -all-through-proxy")
			}
			before := apache.received(t)
			through, stop := apache.throughProxy(t, zooctl)
			hold(t, p.file(), "the proxy", p.transcript(t, through), p.lines)
			counted, lost := stop()
			if p.name == "kazoo" {
				before-- // it sends a word that does not exist, which no server counts
			}
			if !p.killsServers {
				apache.compareCounts(t, before, counted, lost)
			}
		})
	}
	t.Run("a lost reply", func(t *testing.T) { naiveLockDeadlocksAndOursDoesNot(t, apache, zooctl) })
	// Servers count anew after a restart or an election. These runs come last, since they leave znodes behind.
	for _, p := range withTools {
		if p.killsServers && *allThroughProxy {
			t.Run(p.name+" until it kills a server", func(t *testing.T) { countUntilFirstKill(t, p, apache, zooctl) })
		}
	}
}

func countUntilFirstKill(t *testing.T, p peer, e ensemble, zooctl string) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	before := e.received(t)
	through, stop := e.throughProxy(t, zooctl)
	through.sparesServers = true
	if said, err := p.run(t, ctx, through); !errors.Is(err, errSpared) {
		t.Fatalf("%v; it had said\n%s", err, said)
	}
	counted, lost := stop()
	e.compareCounts(t, before, counted, lost)
}

// compareCounts compares the proxy's count with that of the servers, who had received before.
func (e ensemble) compareCounts(t *testing.T, before, counted, lost int) {
	t.Helper()
	// A server counts the word that asks for its count. It may not have read a request that was lost.
	got := e.received(t) - before - len(strings.Split(e.servers, ","))
	t.Logf("the proxy counts %d requests, of which %d are lost; the servers count %d", counted, lost, got)
	if got > counted || got < counted-lost {
		t.Error("the counts differ")
	}
}

func naiveLockDeadlocksAndOursDoesNot(t *testing.T, e ensemble, zooctl string) {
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
		if said := string(stdout) + stderr.String(); cmd.ProcessState.ExitCode() != k.code || !regexp.MustCompile(k.want).MatchString(said) {
			t.Errorf("%s: %v; want %d and %q in\n%s", cmd, cmd.ProcessState, k.code, k.want, said)
		}
	}
}

func ownHome(t *testing.T) []string {
	home := t.TempDir()
	return append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home, "XDG_CONFIG_HOME="+home)
}

// throughProxy returns the ensemble at the addresses of a proxy. stop returns the requests in its summary.
func (e ensemble) throughProxy(t *testing.T, zooctl string) (through ensemble, stop func() (requests, lost int)) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), zooctl, "-z", e.servers, "proxy", "--summary", "-o", "json")
	cmd.Env, cmd.Stderr = ownHome(t), t.Output()
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	lines := json.NewDecoder(stdout)
	var listening struct{ Connect string }
	if err := lines.Decode(&listening); err != nil {
		t.Fatal(err)
	}
	e.servers = listening.Connect
	return e, func() (requests, lost int) {
		cmd.Process.Signal(syscall.SIGTERM)
		var summary struct {
			Total struct {
				Count  int
				Errors struct{ Lost int }
			}
		}
		if err := lines.Decode(&summary); err != nil {
			t.Fatal(err)
		}
		if summary.Total.Count < 40 { // node sends 48 before it kills a server
			t.Errorf("only %d requests went through the proxy", summary.Total.Count)
		}
		return summary.Total.Count, summary.Total.Errors.Lost
	}
}

// received adds up the packets that the servers have got.
func (e ensemble) received(t *testing.T) (sum int) {
	t.Helper()
	for server := range strings.SplitSeq(e.servers, ",") {
		text, err := ops.FourLetterWord(t.Context(), server, nil, "srvr")
		m := regexp.MustCompile(`Received: (\d+)`).FindStringSubmatch(text)
		if m == nil {
			t.Fatalf("%s: %q, %v", server, text, err)
		}
		n, _ := strconv.Atoi(m[1])
		sum += n
	}
	return sum
}
