package peers_test

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// patience is the timeout for one run of a third-party client's test program. It exceeds testwait.Timeout, because the
// Curator program takes two minutes on a busy machine.
const patience = 5 * time.Minute

var update = flag.Bool("update", false, "record the expected results from Apache ZooKeeper")

func TestMain(m *testing.M) {
	code := clustertest.Main(m)
	_ = os.RemoveAll(builds.dir)
	os.Exit(code)
}

// peer is a test program that uses a third-party ZooKeeper client, such as kazoo or Curator. The tests run it against
// both Apache ZooKeeper and zooctl's built-in servers.
type peer struct {
	name  string
	lines int // minimum length of a complete transcript
	run   func(t *testing.T, ctx context.Context, e ensemble) (string, error)

	killsServers bool
}

var gozk = peer{name: "gozk", lines: 90, run: runGo}

// withTools lists the third-party clients that need Python, Node.js or Java.
var withTools = []peer{
	{name: "kazoo", lines: 180, run: runKazoo},
	{name: "node", lines: 45, run: runNode, killsServers: true},
	{name: "curator", lines: 200, run: runCurator, killsServers: true},
	{name: "zkcli", lines: 250, run: runZkCli},
}

// This test runs the go-zookeeper client against zooctl's built-in servers, so it does not need Java.
func TestGoClientResultsMatchRecordingFromApacheZooKeeper(t *testing.T) {
	testkind.Slow(t)
	gozk.checkTranscript(t, start(t, localcluster.Spec{Size: 3}))
}

// bothEngines starts one ensemble of Apache ZooKeeper servers and one of zooctl's built-in servers. It skips the test
// unless the third-party clients are installed (see 'make tools').
func bothEngines(t *testing.T) (apache, embedded ensemble) {
	t.Helper()
	testkind.Tools(t)
	apache = start(t, localcluster.Spec{Size: 3, Engine: "apache"})
	embedded = start(t, localcluster.Spec{Size: 3})
	embedded.java = apache.java
	return apache, embedded
}

func TestClientsGetSameResultsOnApacheAndEmbeddedServers(t *testing.T) {
	apache, embedded := bothEngines(t)
	for _, p := range append([]peer{gozk}, withTools...) {
		t.Run(p.name, func(t *testing.T) {
			t.Run("apache", func(t *testing.T) {
				if *update {
					p.write(t, apache)
				}
				p.checkTranscript(t, apache)
			})
			t.Run("embedded", func(t *testing.T) {
				if p.name != "zkcli" { // zkCli differs between Apache versions, so it runs with each
					embedded.markRepeated(t)
				}
				p.checkTranscript(t, embedded)
			})
		})
	}
}

// TestLocksAndOtherRecipesCanBeSharedWithCuratorAndKazoo uses the recipes of zooctl, Curator and kazoo on the same
// paths.
func TestLocksAndOtherRecipesCanBeSharedWithCuratorAndKazoo(t *testing.T) {
	apache, embedded := bothEngines(t)
	engines, classes := []ensemble{apache, embedded}, compileCurator(t)
	t.Run("locks", func(t *testing.T) { checkLockCompatibility(t, engines, classes) })
	t.Run("contention", func(t *testing.T) { checkLockContention(t, engines, classes) })
	t.Run("permits and leadership", func(t *testing.T) { checkSemaphoreAndElectionWithCurator(t, engines, classes) })
	t.Run("barriers, groups and counters", func(t *testing.T) { checkBarriersGroupsAndCounters(t, engines, classes) })
	t.Run("service discovery", func(t *testing.T) { checkServiceDiscoveryWithCurator(t, apache, classes) })
	t.Run("status", func(t *testing.T) { checkStatusOfAllLibraries(t, apache, classes) })
}

func (p peer) file() string { return filepath.Join("testdata", p.name+".txt") }

func (p peer) transcript(t *testing.T, e ensemble) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	out, err := p.run(t, ctx, e)
	if err != nil {
		t.Fatalf("%s on %s: %v; output:\n%s", p.name, e.engine, err, out)
	}
	return normalize(out)
}

func (p peer) checkTranscript(t *testing.T, e ensemble) {
	t.Helper()
	checkTranscript(t, p.file(), e.engine, p.transcript(t, e), p.lines)
}

func (p peer) write(t *testing.T, e ensemble) {
	t.Helper()
	require.NoError(t, os.WriteFile(p.file(), []byte(p.transcript(t, e)), 0o644))
}

// ensemble is a running ZooKeeper cluster.
type ensemble struct {
	cluster           *localcluster.Cluster
	engine, servers   string
	java              []string // the java command and class path of the Apache servers
	killClientInstead bool     // kill a client when it asks to kill a server
}

// markRepeated lets CI skip the test when it repeats the suite for other Apache ZooKeeper versions. Only tests on
// zooctl's built-in servers are marked, because their results do not depend on the Apache version.
func (e ensemble) markRepeated(t *testing.T) {
	t.Helper()
	if e.engine == "embedded" {
		testkind.Repeated(t)
	}
}

// start starts an ensemble and stops it when the test finishes.
func start(t *testing.T, spec localcluster.Spec) ensemble {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	c, st, err := localcluster.Temporary(ctx, spec)
	require.NoError(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		assert.NoError(t, c.Down(ctx, false))
	})

	e := ensemble{cluster: c, engine: st.Engine, servers: strings.Join(st.Servers, ",")}
	if st.Engine == "apache" {
		e.java = javaOf(t, st.Nodes[0].PID)
	}
	return e
}

func runGo(t *testing.T, ctx context.Context, e ensemble) (string, error) {
	file := buildGo(t, "gozk.exe", "./gozk") // Windows requires the extension
	return output(exec.CommandContext(ctx, file, e.servers))
}

// runKazoo runs the test program kazoo/peer.py against e and returns its output. It uses the Python interpreter that
// 'make tools' installs.
func runKazoo(_ *testing.T, ctx context.Context, e ensemble) (string, error) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	if err != nil {
		return "", err
	}
	return output(exec.CommandContext(ctx, python, "-B", "kazoo/peer.py", e.servers))
}

// runNode runs the test program node/peer.js against e and returns its output. It uses the Node.js ZooKeeper client
// that 'make tools' installs.
func runNode(_ *testing.T, ctx context.Context, e ensemble) (string, error) {
	modules, err := filepath.Abs("../../../.cache/node/node_modules")
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, "node", "node/peer.js", e.servers)
	cmd.Env = append(os.Environ(), "NODE_PATH="+modules)
	return e.runWithServerControl(ctx, cmd)
}

// output runs cmd and returns its stdout. If cmd fails, the returned text is stdout followed by stderr.
func output(cmd *exec.Cmd) (string, error) {
	var out, stderr strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &stderr
	if err := cmd.Run(); err != nil {
		return out.String() + stderr.String(), err
	}
	return out.String(), nil
}
