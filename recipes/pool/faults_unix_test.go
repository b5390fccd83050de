//go:build unix

package pool_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// kill kills the process of a worker, unless cmd is nil.
func kill(cmd *exec.Cmd) {
	if cmd != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // ignore the error, which only says that the process was killed
	}
}

// countStarts reads the workers' log and returns how often each task was started.
func countStarts(t testing.TB, log string) map[string]int {
	t.Helper()
	data, err := os.ReadFile(log)
	if err != nil && !os.IsNotExist(err) {
		t.Fatalf("reading the worker log: %v", err)
	}
	count := make(map[string]int)
	for line := range strings.Lines(string(data)) {
		id, _, _ := strings.Cut(line, " ")
		count[id]++
	}
	return count
}

// assertAllDone checks that every task succeeded, and logs how many tasks were started more than once.
func assertAllDone(t testing.TB, ids []string, results map[string]pool.Result, log string) {
	t.Helper()
	for _, id := range ids {
		assert.Equal(t, "done", results[id].State, "state of task %v (result %+v)", id, results[id])
	}
	assert.Equal(t, len(ids), len(results), "number of results")
	again := 0
	for _, n := range countStarts(t, log) {
		again += n - 1
	}
	t.Logf("%d tasks are done with one result each; %d were started again", len(ids), again)
}

// The tasks of a killed worker must be reassigned to the other workers once its session expires.
func TestAllTasksFinishAfterWorkerIsKilled(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers, log := clustertest.Start(t, 3), filepath.Join(t.TempDir(), "log")
	c := dial(t, servers)
	ids := submit(t, c, make([]pool.Task, 1000)...)

	// The worker named victim never finishes a task, so it is certain to be running one when the test kills it.
	const victimTimeout = 8 * time.Second
	granted := dial(t, servers, victimTimeout).SessionTimeout()
	victim := workerProcess{Servers: servers, Name: "victim", Log: log, Took: time.Hour, Session: victimTimeout}.start(t)
	defer func() { kill(victim) }()
	for i := range 9 {
		other := workerProcess{Servers: servers, Name: "w" + strconv.Itoa(i), Log: log, Took: 10 * time.Millisecond, Session: testwait.SessionTimeout, Lead: true}.start(t)
		defer kill(other)
	}

	testwait.Until(t, "the victim runs a task", func() bool {
		s, err := pool.Look(t.Context(), c, "/pool")
		return err == nil && slices.ContainsFunc(s.Workers, func(w pool.WorkerStatus) bool { return w.Name == "victim" && w.Running > 0 })
	})
	names, _, err := c.Children(t.Context(), "/pool/given")
	i := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, "victim.") })
	require.NoError(t, err, "Children")
	require.GreaterOrEqual(t, i, 0, "index of the victim in %v", names)

	gone := func(path string) <-chan time.Time {
		at := make(chan time.Time, 1)
		_, exists, events, err := c.ExistsW(t.Context(), path)
		require.NoError(t, err, "ExistsW")
		require.True(t, exists, "%v must exist", path)
		go func() { // this goroutine exits when the znode is deleted or the session is closed
			for exists && err == nil { // the dispatcher also updates this znode, which fires the watch without a deletion
				<-events
				_, exists, events, err = c.ExistsW(t.Context(), path)
			}
			if err == nil {
				at <- time.Now()
			}
		}()
		return at
	}
	expiry, reassignment := gone("/pool/workers/"+names[i]), gone("/pool/given/"+names[i])

	kill(victim)
	victim = nil

	results := awaitResults(t, c)
	expiredAt, reassignedAt := awaitDeletion(t, expiry), awaitDeletion(t, reassignment)
	t.Logf("the victim's tasks were reassigned %v after its session expired (%.4f of the session timeout)", reassignedAt.Sub(expiredAt), reassignedAt.Sub(expiredAt).Seconds()/granted.Seconds())
	assertAllDone(t, ids, results, log)
}

func awaitDeletion(t testing.TB, at <-chan time.Time) time.Time {
	t.Helper()
	select {
	case when := <-at:
		return when
	case <-time.After(testwait.Timeout):
		t.Fatal("timed out waiting until the killed worker's znode is deleted")
		return time.Time{}
	}
}

// This test runs tasks on ten workers while it kills, pauses and isolates workers and servers, including the worker
// that assigns tasks. The environment variables POOL_TASKS and POOL_SEED set the number of tasks and the random
// seed.
func TestEveryTaskIsDoneWhileWorkersAndServersFail(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	count, seed := testzk.EnvInt(t, "POOL_TASKS", 150), testzk.EnvInt(t, "POOL_SEED", 1)
	cluster, servers := clustertest.Cluster(t, 3)
	log := filepath.Join(t.TempDir(), "log")
	c := dial(t, servers)

	list := make([]pool.Task, count)
	for i := range list {
		list[i].Tries = 1000 // allow many attempts, because killing a worker counts as a failed attempt of its running task
	}

	var fleet [10]*exec.Cmd
	started := 0
	start := func(i int) {
		started++ // a killed worker's name stays in use until its session expires
		fleet[i] = workerProcess{Servers: servers, Name: fmt.Sprintf("%d-%d", i, started), Log: log, Took: 20 * time.Millisecond, Session: testzk.Shortest, Lead: true}.start(t)
	}
	for i := range fleet {
		start(i)
		defer func() { kill(fleet[i]) }()
	}

	ids := submit(t, c, list...)

	ctx, stop := context.WithCancel(t.Context())
	var faults sync.WaitGroup
	workerFaults, serverFaults := 0, 0
	faults.Go(func() {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		for ctx.Err() == nil {
			i := rng.IntN(len(fleet))
			if rng.IntN(2) == 0 {
				i = dispatcherIndex(ctx, c, i)
			}
			if rng.IntN(3) > 0 {
				kill(fleet[i])
				start(i)
			} else {
				_ = fleet[i].Process.Signal(syscall.SIGSTOP)
				await.Sleep(ctx, time.Duration(rng.IntN(6000))*time.Millisecond)
				_ = fleet[i].Process.Signal(syscall.SIGCONT)
			}
			workerFaults++
			await.Sleep(ctx, time.Duration(rng.IntN(1000))*time.Millisecond)
		}
	})

	faults.Go(func() {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		for ctx.Err() == nil {
			injectServerFault(ctx, t, cluster, rng)
			serverFaults++
			await.Sleep(ctx, time.Duration(500+rng.IntN(1500))*time.Millisecond)
		}
	})

	// Stop injecting faults when 90% of the tasks have finished, because recovering from each fault takes a session
	// timeout.
	for end := time.Now().Add(testwait.Timeout + time.Duration(count)*200*time.Millisecond); ; await.Sleep(ctx, 5*time.Millisecond) {
		if stat, exists, err := c.Exists(t.Context(), "/pool/tasks"); err == nil && exists && int(stat.NumChildren) <= count/10 {
			break
		}
		if time.Now().After(end) {
			t.Fatal("timed out waiting until nine tenths of the tasks have finished")
		}
	}
	stop()
	faults.Wait()

	results := awaitResults(t, c)
	t.Logf("seed %d: %d faults of workers, %d of servers", seed, workerFaults, serverFaults)
	assertAllDone(t, ids, results, log)
}

// dispatcherIndex returns the index of the worker that was elected to assign tasks. If that worker is unknown,
// dispatcherIndex returns the argument "other".
func dispatcherIndex(ctx context.Context, c *ops.Conn, other int) int {
	status, err := pool.Look(ctx, c, "/pool")
	number, _, _ := strings.Cut(status.Leader, "-")
	if i, bad := strconv.Atoi(number); err == nil && bad == nil {
		return i
	}
	return other
}

// injectServerFault kills, pauses or isolates a random server for a random time, and then repairs it.
func injectServerFault(ctx context.Context, t testing.TB, cluster *localcluster.Cluster, rng *rand.Rand) {
	targets := []string{[]string{"1", "2", "3", "leader"}[rng.IntN(4)]}
	uncanceled := context.WithoutCancel(ctx)
	duration := time.Duration(rng.IntN(2000)) * time.Millisecond

	var err error
	switch kind := rng.IntN(3); {
	case kind == 0:
		if _, err = cluster.Kill(ctx, targets); err == nil {
			await.Sleep(ctx, duration)
		}
		_, err = cluster.Start(uncanceled, []string{"all"})
	case kind == 1 || clustertest.Engine() != "embedded":
		if _, err = cluster.Pause(ctx, targets); err == nil {
			await.Sleep(ctx, duration)
		}
		_, err = cluster.Resume(uncanceled, []string{"all"})
	default:
		if _, err = cluster.Isolate(ctx, targets, localcluster.CutOptions{}); err == nil {
			await.Sleep(ctx, 2*duration)
		}
		_, err = cluster.Heal(uncanceled)
	}
	if err != nil && ctx.Err() == nil {
		t.Logf("injecting a fault into %v: %v", targets, err)
	}
}
