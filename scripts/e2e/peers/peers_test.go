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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// patience bounds every peer's run and every start. Curator's takes two minutes beside other tests.
const patience = 5 * time.Minute

var update = flag.Bool("update", false, "rewrite testdata as it is on Apache ZooKeeper")

func TestMain(m *testing.M) {
	code := clustertest.Main(m)
	_ = os.RemoveAll(builds.dir) // it is temporary anyway
	os.Exit(code)
}

// peer is a program that is run on both engines.
type peer struct {
	name  string
	lines int // a whole transcript has at least as many
	run   func(t *testing.T, ctx context.Context, e ensemble) (string, error)

	killsServers bool
}

var gozk = peer{name: "gozk", lines: 90, run: runGo}

// withTools are the peers that need more than Go.
var withTools = []peer{
	{name: "kazoo", lines: 180, run: runKazoo},
	{name: "node", lines: 45, run: runNode, killsServers: true},
	{name: "curator", lines: 200, run: runCurator, killsServers: true},
	{name: "zkcli", lines: 250, run: runZkCli},
}

// TestGoPeer needs Go alone: Apache's side of it is in testdata.
func TestGoPeer(t *testing.T) {
	testkind.Slow(t)
	gozk.hold(t, start(t, localcluster.Spec{Size: 3}))
}

// bothEngines starts an ensemble of each engine, for tests with programs that need more than
// Go.
func bothEngines(t *testing.T) (apache, embedded ensemble) {
	t.Helper()
	testkind.Tools(t)
	apache = start(t, localcluster.Spec{Size: 3, Engine: "apache"})
	embedded = start(t, localcluster.Spec{Size: 3})
	embedded.java = apache.java
	return apache, embedded
}

// TestPeers runs every peer on both engines.
func TestPeers(t *testing.T) {
	apache, embedded := bothEngines(t)
	for _, p := range append([]peer{gozk}, withTools...) {
		t.Run(p.name, func(t *testing.T) {
			t.Run("apache", func(t *testing.T) {
				if *update {
					p.write(t, apache)
				}
				p.hold(t, apache)
			})
			t.Run("embedded", func(t *testing.T) {
				if p.name != "zkcli" { // each version of Apache ZooKeeper brings its own
					embedded.once(t)
				}
				p.hold(t, embedded)
			})
		})
	}
}

// TestRecipesWorkWithOtherLibraries uses the recipes of zooctl, Curator and kazoo on the same paths.
func TestRecipesWorkWithOtherLibraries(t *testing.T) {
	apache, embedded := bothEngines(t)
	engines, classes := []ensemble{apache, embedded}, compileCurator(t)
	t.Run("locks", func(t *testing.T) { locksOfOtherLibraries(t, engines, classes) })
	t.Run("contention", func(t *testing.T) { lockAloneAmongOtherLibraries(t, engines, classes) })
	t.Run("permits and leadership", func(t *testing.T) { permitsAndLeadershipBesideCurator(t, engines, classes) })
	t.Run("barriers, groups and counters", func(t *testing.T) { barriersGroupsAndCountersAreShared(t, engines, classes) })
	t.Run("status", func(t *testing.T) { statusBesideAllLibraries(t, apache, classes) })
}

func (p peer) file() string { return filepath.Join("testdata", p.name+".txt") }

func (p peer) transcript(t *testing.T, e ensemble) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	out, err := p.run(t, ctx, e)
	if err != nil {
		t.Fatalf("%s on %s: %v; it had said\n%s", p.name, e.engine, err, out)
	}
	return normal(out)
}

func (p peer) hold(t *testing.T, e ensemble) {
	t.Helper()
	hold(t, p.file(), e.engine, p.transcript(t, e), p.lines)
}

func (p peer) write(t *testing.T, e ensemble) {
	t.Helper()
	if err := os.WriteFile(p.file(), []byte(p.transcript(t, e)), 0o644); err != nil {
		t.Fatal(err)
	}
}

// ensemble is one that runs.
type ensemble struct {
	cluster         *localcluster.Cluster
	engine, servers string
	java            []string // java and its class path, as Apache's servers run with it
	sparesServers   bool     // a program that asks for a server to be killed is killed itself
}

// once marks a test on the embedded servers as the same for every version of Apache ZooKeeper.
func (e ensemble) once(t *testing.T) {
	t.Helper()
	if e.engine == "embedded" {
		testkind.Repeated(t)
	}
}

// start brings up an ensemble that ends with the test.
func start(t *testing.T, spec localcluster.Spec) ensemble {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	c, st, err := localcluster.Temporary(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if err := c.Down(ctx, false); err != nil {
			t.Error(err)
		}
	})
	e := ensemble{cluster: c, engine: st.Engine, servers: strings.Join(st.Servers, ",")}
	if st.Engine == "apache" {
		e.java = javaOf(t, st.Nodes[0].PID)
	}
	return e
}

func runGo(t *testing.T, ctx context.Context, e ensemble) (string, error) {
	file := buildGo(t, "gozk.exe", "./gozk") // Windows wants the name so
	return output(exec.CommandContext(ctx, file, e.servers))
}

// runKazoo runs with the Python of 'make tools'.
func runKazoo(_ *testing.T, ctx context.Context, e ensemble) (string, error) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	if err != nil {
		return "", err
	}
	return output(exec.CommandContext(ctx, python, "-B", "kazoo/peer.py", e.servers))
}

// runNode runs with the client that scripts/ci/install.sh has installed. It asks for
// servers to be killed and started.
func runNode(_ *testing.T, ctx context.Context, e ensemble) (string, error) {
	modules, err := filepath.Abs("../../../.cache/node/node_modules")
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, "node", "node/peer.js", e.servers)
	cmd.Env = append(os.Environ(), "NODE_PATH="+modules)
	return e.obey(ctx, cmd)
}

// output is what a program wrote to stdout; with what it wrote to stderr if it failed.
func output(cmd *exec.Cmd) (string, error) {
	var out, problems strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &problems
	if err := cmd.Run(); err != nil {
		return out.String() + problems.String(), err
	}
	return out.String(), nil
}
