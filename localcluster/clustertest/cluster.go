package clustertest

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// Engine returns the server implementation that tests run against, "embedded" or "apache". It is read from
// the environment variable ZOOCTL_TEST_ENGINE and defaults to "embedded".
func Engine() string {
	if e := os.Getenv("ZOOCTL_TEST_ENGINE"); e != "" {
		return e
	}
	return "embedded"
}

func specOfSize(n int) localcluster.Spec {
	return localcluster.Spec{Size: n, Engine: Engine(), Dist: os.Getenv("ZOOCTL_TEST_DIST")}
}

// Cluster starts n servers as separate processes, which can be killed, paused and isolated. It returns the
// cluster and its connection string. The servers use [Engine] and are removed when the test finishes.
// TestMain must call [Main].
func Cluster(t testing.TB, n int) (cluster *localcluster.Cluster, servers string) {
	t.Helper()
	fixture.ReportNoProxy(t)
	ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
	defer cancel()

	cluster, status, err := localcluster.Temporary(ctx, specOfSize(n))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
		defer cancel()
		if err := cluster.Down(ctx, false); err != nil {
			t.Error(err)
		}
	})

	return cluster, strings.Join(status.Servers, ",")
}

// idleEnsembles is a pool of unused running ensembles. They are reused because a Java ensemble takes seconds
// to start, and they exit with this process.
var idleEnsembles struct {
	mu  sync.Mutex
	all map[poolKey][]string
}

// poolKey is the key of idleEnsembles. A test reuses only an ensemble that has the same key.
type poolKey struct {
	size int

	// tempDir is the directory that contains the ensemble's files. If a test sets TMPDIR to t.TempDir(), those
	// files are deleted when the test finishes, and the servers stop. Other tests must not reuse that ensemble.
	tempDir string
}

// borrowEnsemble takes an ensemble from the pool, or starts one, and deletes all znodes except /zookeeper.
// The ensemble returns to the pool when the test finishes.
func borrowEnsemble(t testing.TB, n int) (servers string) {
	t.Helper()
	fixture.ReportNoProxy(t)
	ctx, cancel := context.WithTimeout(context.Background(), testwait.Timeout)
	defer cancel()

	key := poolKey{size: n, tempDir: os.TempDir()}
	idleEnsembles.mu.Lock()
	if all := idleEnsembles.all[key]; len(all) > 0 {
		servers, idleEnsembles.all[key] = all[len(all)-1], all[:len(all)-1]
	}
	idleEnsembles.mu.Unlock()

	if servers == "" {
		_, status, err := localcluster.Temporary(ctx, specOfSize(n))
		if err != nil {
			t.Fatal(err)
		}
		servers = strings.Join(status.Servers, ",")
	}

	t.Cleanup(func() {
		idleEnsembles.mu.Lock()
		defer idleEnsembles.mu.Unlock()
		if idleEnsembles.all == nil {
			idleEnsembles.all = make(map[poolKey][]string)
		}
		idleEnsembles.all[key] = append(idleEnsembles.all[key], servers)
	})

	c, err := ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }() // the session expires anyway

	names, _, err := c.Children(ctx, "/")
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range names {
		if name == "zookeeper" {
			continue
		}
		_, err := c.Remove(ctx, ops.Join("/", name), ops.RemoveOptions{Recursive: true})
		// The server may already have deleted an empty container znode.
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			t.Fatal(err)
		}
	}

	return servers
}
