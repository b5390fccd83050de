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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

const (
	// workers run sequences beside each other.
	workers = 8
	// enough differences are told before a campaign ends.
	enough = 3
	// startTime bounds the start of Apache's servers.
	startTime = 3 * time.Minute
	// never is when znodes that the servers collect are collected here.
	never = math.MaxInt32 * time.Millisecond
)

func embedded(t *testing.T, name string, configure func(*server.Config)) *ensemble {
	t.Helper()
	addrs := clustertest.Embedded(t, serverCount, func(cfg *server.Config) {
		cfg.EnforceQuota, cfg.SuperDigest, cfg.ContainerInterval, cfg.NoSync = true, superDigest, never, true
		configure(cfg)
	})
	return &ensemble{name: name, addrs: strings.Split(addrs, ",")}
}

func apache(t *testing.T) *ensemble {
	t.Helper()
	// What the JVM takes from here goes before the command line.
	t.Setenv("_JAVA_OPTIONS", "-Dzookeeper.enforceQuota=true -Dzookeeper.DigestAuthenticationProvider.superDigest="+superDigest+
		" -Dznode.container.checkIntervalMs="+strconv.FormatInt(never.Milliseconds(), 10)+" -Dzookeeper.forceSync=no")
	ctx, cancel := context.WithTimeout(context.Background(), startTime)
	defer cancel()
	cluster, status, err := localcluster.Temporary(ctx, localcluster.Spec{Size: serverCount, Engine: "apache"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.Down(context.Background(), false); err != nil {
			t.Error(err)
		}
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

// TestApache compares the embedded ensemble with the Apache ZooKeeper that is here.
func TestApache(t *testing.T) {
	testkind.Tools(t)
	p := ensemblePair{embedded(t, "embedded", func(*server.Config) {}), apache(t)}
	p.first.isZK38 = p.second.isZK38
	p.compareStates(t)
	c := campaign{ensemblePair: p, seed: uint64(clustertest.EnvInt(t, "DIFFER_SEED", 1))}
	from, n := 0, clustertest.EnvInt(t, "DIFFER_SEQUENCES", 500)
	if os.Getenv("DIFFER_ONLY") != "" {
		from, n = clustertest.EnvInt(t, "DIFFER_ONLY", 0), 1
	}
	began := time.Now()
	c.run(t, uint64(from), uint64(n))
	t.Logf("%s, seed %d: %d sequences, %d steps, %d of the sequences alone, in %v: %d with a difference, %d that did not come again",
		p.second.name, c.seed, c.done.Load(), c.steps.Load(), c.alone.Load(), time.Since(began).Round(time.Second), c.found.Load(), c.fleeting.Load())
}

// compareStates fails for each line that only one of the two ensembles has.
func (p ensemblePair) compareStates(t *testing.T) {
	t.Helper()
	one, err := p.first.describeServerState()
	if err != nil {
		t.Fatal(err)
	}
	other, err := p.second.describeServerState()
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range one {
		if !slices.Contains(other, line) {
			t.Errorf("only %s: %s", p.first.name, line)
		}
	}
	for _, line := range other {
		if !slices.Contains(one, line) {
			t.Errorf("only %s: %s", p.second.name, line)
		}
	}
}

// campaign runs many sequences.
type campaign struct {
	ensemblePair
	seed                                uint64
	done, steps, alone, found, fleeting atomic.Int64
}

func (c *campaign) run(t *testing.T, from, n uint64) {
	t.Helper()
	for _, alone := range []bool{true, false} {
		numbers := make(chan uint64)
		var wg sync.WaitGroup
		for range map[bool]int{true: 1, false: workers}[alone] {
			wg.Go(func() { // ends with the numbers
				for k := range numbers {
					c.one(t, k)
				}
			})
		}
		for k := from; k < from+n && c.found.Load() < enough; k++ {
			if newSequence(c.seed, k, c.ensemblePair.second.isZK38).runsAlone == alone {
				numbers <- k
			}
		}
		close(numbers)
		wg.Wait()
	}
}

// one compares what comes of one sequence.
func (c *campaign) one(t *testing.T, number uint64) {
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
		c.fleeting.Add(1)
		t.Logf("DIFFER_SEED=%d DIFFER_ONLY=%d: a difference that did not come again: %s (%v)", c.seed, number, found, err)
		return
	}
	c.found.Add(1)
	s, found = c.minimize(s)
	t.Errorf("DIFFER_SEED=%d DIFFER_ONLY=%d: %s", c.seed, number, report(s, found))
}
