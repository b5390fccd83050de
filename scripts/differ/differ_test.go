package differ

import (
	"context"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

const (
	// workers is the number of request sequences that run concurrently.
	workers = 8
	// maxDifferences is the number of reported differences after which the test stops.
	maxDifferences = 3
	// noCleanupInterval is so long that the servers never delete empty containers or expired TTL znodes.
	noCleanupInterval = math.MaxInt32 * time.Millisecond
)

func startEmbedded(t *testing.T, name string, configure func(*server.Config)) *ensemble {
	t.Helper()
	addrs := testzk.Embedded(t, serverCount, func(cfg *server.Config) {
		cfg.EnforceQuota, cfg.SuperDigest, cfg.ContainerInterval, cfg.NoSync = true, superDigest, noCleanupInterval, true
		configure(cfg)
	})
	return &ensemble{name: name, addrs: strings.Split(addrs, ",")}
}

func startApache(t *testing.T) *ensemble {
	t.Helper()
	// The JVM gives _JAVA_OPTIONS precedence over its command line.
	t.Setenv("_JAVA_OPTIONS", "-Dzookeeper.enforceQuota=true -Dzookeeper.DigestAuthenticationProvider.superDigest="+superDigest+
		" -Dznode.container.checkIntervalMs="+strconv.FormatInt(noCleanupInterval.Milliseconds(), 10)+" -Dzookeeper.forceSync=no")

	ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
	defer cancel()
	cluster, status, err := localcluster.Temporary(ctx, localcluster.Spec{Size: serverCount, Engine: "apache"})
	require.NoError(t, err)
	t.Cleanup(func() {
		assert.NoError(t, cluster.Down(context.Background(), false))
	})

	version, _, _ := strings.Cut(status.Nodes[0].Version, "-")
	e := &ensemble{name: version, addrs: status.Servers, isZK38: strings.HasPrefix(version, "3.8.")}
	for i, n := range status.Nodes {
		if n.State == "leader" {
			e.leader = i
		}
	}
	return e
}

// TestApacheZooKeeperAndEmbeddedServerGiveSameRepliesToRandomRequests sends the same random request sequences to the
// embedded servers and to Apache ZooKeeper, and compares the replies.
func TestApacheZooKeeperAndEmbeddedServerGiveSameRepliesToRandomRequests(t *testing.T) {
	testkind.Tools(t)
	p := ensemblePair{startEmbedded(t, "embedded", func(*server.Config) {}), startApache(t)}
	p.first.isZK38 = p.second.isZK38
	p.compareStates(t)

	c := comparison{ensemblePair: p, seed: uint64(testzk.EnvInt(t, "DIFFER_SEED", 1))}
	from, n := 0, testzk.EnvInt(t, "DIFFER_SEQUENCES", 500)
	if os.Getenv("DIFFER_ONLY") != "" {
		from, n = testzk.EnvInt(t, "DIFFER_ONLY", 0), 1
	}

	began := time.Now()
	c.run(t, uint64(from), uint64(n))
	t.Logf("%s, seed %d: %d sequences, %d steps, %d sequences run in isolation, in %v: %d with a difference, %d not reproducible",
		p.second.name, c.seed, c.done.Load(), c.steps.Load(), c.alone.Load(), time.Since(began).Round(time.Second), c.found.Load(), c.unreproducible.Load())
}

func (p ensemblePair) compareStates(t *testing.T) {
	t.Helper()
	one, err := p.first.describeServerState()
	require.NoError(t, err)
	other, err := p.second.describeServerState()
	require.NoError(t, err)

	for _, line := range one {
		if !slices.Contains(other, line) {
			t.Errorf("server state reported only by %s: %s", p.first.name, line)
		}
	}
	for _, line := range other {
		if !slices.Contains(one, line) {
			t.Errorf("server state reported only by %s: %s", p.second.name, line)
		}
	}
}

// comparison sends the same request sequences to two ensembles. It counts the sequences that have run and those whose
// replies differed.
type comparison struct {
	ensemblePair
	seed                                      uint64
	done, steps, alone, found, unreproducible atomic.Int64
}

func (c *comparison) run(t *testing.T, from, n uint64) {
	t.Helper()
	for _, alone := range []bool{true, false} {
		numbers := make(chan uint64)
		var wg sync.WaitGroup
		for range map[bool]int{true: 1, false: workers}[alone] {
			wg.Go(func() {
				for k := range numbers {
					c.compareSequence(t, k)
				}
			})
		}

		for k := from; k < from+n && c.found.Load() < maxDifferences; k++ {
			if newSequence(c.seed, k, c.ensemblePair.second.isZK38).runsAlone == alone {
				numbers <- k
			}
		}
		close(numbers)
		wg.Wait()
	}
}

// compareSequence sends the same random sequence of requests to the two ensembles under comparison. If their replies
// differ reproducibly, it fails the test and prints a shortened sequence that shows the difference.
func (c *comparison) compareSequence(t *testing.T, number uint64) {
	s := newSequence(c.seed, number, c.second.isZK38)
	c.done.Add(1)
	c.steps.Add(int64(len(s.steps)))
	if s.runsAlone {
		c.alone.Add(1)
	}

	found, err := c.compare(s)
	if err != nil {
		t.Errorf("sequence %d cannot be run: %v", number, err)
		c.found.Add(1)
	}
	if found == "" {
		return
	}

	if text, err := c.reproducibleDifference(s); text == "" {
		c.unreproducible.Add(1)
		t.Logf("DIFFER_SEED=%d DIFFER_ONLY=%d: cannot reproduce the difference: %s (%v)", c.seed, number, found, err)
		return
	}

	c.found.Add(1)
	s, found = c.minimize(s)
	t.Errorf("DIFFER_SEED=%d DIFFER_ONLY=%d: %s", c.seed, number, report(s, found))
}
