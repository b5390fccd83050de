package soak

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestMain runs zooctl instead of the tests if the test binary is invoked under the name "zooctl".
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	os.Exit(clustertest.Main(m))
}

func TestServicesKeepWorkingWhileServersFail(t *testing.T) {
	testkind.Target(t, "soak-services")
	length := time.Duration(testzk.EnvInt(t, "SOAK_SECONDS", 3600)) * time.Second

	cluster, status, err := localcluster.Temporary(t.Context(), localcluster.Spec{Size: 3, Fsync: true})
	require.NoError(t, err, "start the servers")
	t.Cleanup(func() { assert.NoError(t, cluster.Down(context.Background(), false), "stop the servers") })

	h := newHost(t, status.Servers)
	queue := startQueue(h)
	pool := startPool(h)
	election := startElection(h)
	tree := newTree(h)
	memory := make(memorySamples)

	running, cancel := context.WithTimeout(t.Context(), length)
	var wg sync.WaitGroup
	wg.Go(func() { queue.feed(running) })
	wg.Go(func() { repeat(running, time.Second, pool.runBatch) })
	wg.Go(func() { repeat(running, writeInterval, func() { tree.write(running) }) })
	wg.Go(func() { repeat(running, max(length/60, 5*time.Second), tree.export) })
	wg.Go(func() { repeat(running, length/120, func() { memory.sample(h.services) }) })
	defer wg.Wait() // a fatal error must not leave the goroutines running
	defer cancel()

	faults := injectFaults(running, t, cluster, length/30)
	wg.Wait()

	t.Logf("servers: %d faults in %v", faults, length)
	assert.Positive(t, faults, "number of faults")
	for _, s := range h.services {
		require.False(t, s.hasExited(), "%s has exited, want it to keep running", s.name)
	}

	memory.check(t)
	tree.check()
	election.check()
	pool.check()
	queue.check()
}

// repeat calls f at the given interval until ctx is done.
func repeat(ctx context.Context, interval time.Duration, f func()) {
	for next := time.Now().Add(interval); await.Sleep(ctx, time.Until(next)) && ctx.Err() == nil; {
		next = time.Now().Add(interval)
		f()
	}
}

// injectFaults kills, pauses and isolates the leader and a follower in turn until ctx is done. It returns the number
// of faults.
func injectFaults(ctx context.Context, t *testing.T, cluster *localcluster.Cluster, interval time.Duration) (count int) {
	isolate := func(ctx context.Context, servers []string) (localcluster.Status, error) {
		return cluster.Isolate(ctx, servers, localcluster.CutOptions{})
	}
	faults := []struct {
		name   string
		inject func(context.Context, []string) (localcluster.Status, error)
		role   string
	}{
		{"kill", cluster.Kill, "leader"},
		{"pause", cluster.Pause, "follower"},
		{"isolate", isolate, "leader"},
		{"kill", cluster.Kill, "follower"},
		{"pause", cluster.Pause, "leader"},
		{"isolate", isolate, "follower"},
	}

	// Without this time to recover, clients would treat two faults as one long outage.
	recovery := leasetime.Budget{Timeout: leasetime.DefaultTimeout}.ReportDelay()
	rest := max(interval-leasetime.MaxStall, recovery)

	for ; await.Sleep(ctx, rest); count++ {
		fault := faults[count%len(faults)]
		server := serverInRole(t, cluster, fault.role)
		t.Logf("%s: %s the %s, server %s", time.Now().Format(time.TimeOnly), fault.name, fault.role, server)
		_, err := fault.inject(t.Context(), []string{server})
		assert.NoError(t, err, "%s the %s", fault.name, fault.role)

		await.Sleep(ctx, leasetime.MaxStall)

		_, err = cluster.Heal(t.Context())
		assert.NoError(t, err, "heal the cluster")
		_, err = cluster.Start(t.Context(), []string{"all"})
		assert.NoError(t, err, "restart the servers")
	}
	return count
}

// serverInRole returns the ID of a random server that has the given role.
func serverInRole(t *testing.T, cluster *localcluster.Cluster, role string) (id string) {
	testwait.Until(t, "a server is the "+role, func() bool {
		status, _ := cluster.Status(t.Context()) // after an error, there are no nodes
		for _, i := range rand.Perm(len(status.Nodes)) {
			if status.Nodes[i].State == role {
				id = strconv.Itoa(status.Nodes[i].ID)
			}
		}
		return id != ""
	})
	return id
}
