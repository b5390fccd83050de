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

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

// kill kills the process of a worker, unless cmd is nil.
func kill(cmd *exec.Cmd) {
	if cmd != nil {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it was killed
	}
}

// starts reads the log of workers, and returns how often each task was started.
func starts(t testing.TB, log string) map[string]int {
	t.Helper()
	data, err := os.ReadFile(log)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	count := make(map[string]int)
	for line := range strings.Lines(string(data)) {
		id, _, _ := strings.Cut(line, " ")
		count[id]++
	}
	return count
}

// allDone checks that every task is done, and logs how many were started again.
func allDone(t testing.TB, ids []string, ended map[string]pool.Result, log string) {
	t.Helper()
	for _, id := range ids {
		if ended[id].State != "done" {
			t.Errorf("%s: %+v", id, ended[id])
		}
	}
	if len(ended) != len(ids) {
		t.Errorf("%d results of %d tasks", len(ended), len(ids))
	}
	again := 0
	for _, n := range starts(t, log) {
		again += n - 1
	}
	t.Logf("%d tasks are done with one result each; %d were started again", len(ids), again)
}

// The other workers get the tasks of the killed one as soon as its session has ended.
func TestEveryTaskIsDoneAlthoughAWorkerIsKilled(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers, log := clustertest.Start(t, 3), filepath.Join(t.TempDir(), "log")
	c := dial(t, servers)
	ids := submit(t, c, make([]pool.Task, 1000)...)
	granted := dial(t, servers, clustertest.Shortest).SessionTimeout()
	victim := program{Servers: servers, Name: "victim", Log: log, Took: 10 * time.Millisecond, Session: clustertest.Shortest}.start(t)
	defer func() { kill(victim) }()
	for i := range 9 {
		other := program{Servers: servers, Name: "w" + strconv.Itoa(i), Log: log, Took: 10 * time.Millisecond, Session: lasting, Lead: true}.start(t)
		defer kill(other)
	}
	until(t, "the victim runs a task", func() bool {
		s, err := pool.Look(t.Context(), c, "/pool")
		return err == nil && slices.ContainsFunc(s.Workers, func(w pool.WorkerStatus) bool { return w.Name == "victim" && w.Running > 0 })
	})
	names, _, err := c.Children(t.Context(), "/pool/given")
	i := slices.IndexFunc(names, func(name string) bool { return strings.HasPrefix(name, "victim.") })
	if err != nil || i < 0 {
		t.Fatal(names, err)
	}
	gone := func(path string) <-chan time.Time {
		at := make(chan time.Time, 1)
		_, there, events, err := c.ExistsW(t.Context(), path)
		if err != nil || !there {
			t.Fatalf("%s: %v, %v", path, there, err)
		}
		go func() { // ends with the session
			for there && err == nil { // the dispatcher also sets a worker's folder, which uses up a watch
				<-events
				_, there, events, err = c.ExistsW(t.Context(), path)
			}
			if err == nil {
				at <- time.Now()
			}
		}()
		return at
	}
	death, rescue := gone("/pool/workers/"+names[i]), gone("/pool/given/"+names[i])
	kill(victim)
	victim = nil
	ended := finish(t, c)
	died, rescued := soon(t, death), soon(t, rescue)
	t.Logf("other workers got its tasks %v after the end of its session: %.4f of the session timeout", rescued.Sub(died), rescued.Sub(died).Seconds()/granted.Seconds())
	allDone(t, ids, ended, log)
}

func soon(t testing.TB, at <-chan time.Time) time.Time {
	t.Helper()
	select {
	case when := <-at:
		return when
	case <-time.After(patience):
		t.Fatal("the znode of the dead worker is still there")
		return time.Time{}
	}
}

// TestEveryTaskIsDoneWhileWorkersAndServersFail kills, pauses and isolates workers, the dispatcher
// and servers while ten workers run POOL_TASKS tasks. POOL_SEED decides about the faults.
func TestEveryTaskIsDoneWhileWorkersAndServersFail(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	count, seed := clustertest.EnvInt(t, "POOL_TASKS", 150), clustertest.EnvInt(t, "POOL_SEED", 1)
	cluster, servers := clustertest.Cluster(t, 3)
	log := filepath.Join(t.TempDir(), "log")
	c := dial(t, servers)
	list := make([]pool.Task, count)
	for i := range list {
		list[i].Tries = 1000 // workers die for other reasons than their tasks
	}
	var fleet [10]*exec.Cmd
	started := 0
	start := func(i int) {
		started++ // the name of a killed worker is in use until its session has ended
		fleet[i] = program{Servers: servers, Name: fmt.Sprintf("%d-%d", i, started), Log: log, Took: 20 * time.Millisecond, Session: clustertest.Shortest, Lead: true}.start(t)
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
		dice := rand.New(rand.NewPCG(uint64(seed), 0))
		for ctx.Err() == nil {
			i := dice.IntN(len(fleet))
			if dice.IntN(2) == 0 {
				i = dispatcher(ctx, c, i)
			}
			if dice.IntN(3) > 0 {
				kill(fleet[i])
				start(i)
			} else {
				_ = fleet[i].Process.Signal(syscall.SIGSTOP)
				await.Sleep(ctx, time.Duration(dice.IntN(6000))*time.Millisecond)
				_ = fleet[i].Process.Signal(syscall.SIGCONT)
			}
			workerFaults++
			await.Sleep(ctx, time.Duration(dice.IntN(1000))*time.Millisecond)
		}
	})
	faults.Go(func() {
		dice := rand.New(rand.NewPCG(uint64(seed), 1))
		for ctx.Err() == nil {
			disturb(ctx, t, cluster, dice)
			serverFaults++
			await.Sleep(ctx, time.Duration(500+dice.IntN(1500))*time.Millisecond)
		}
	})
	// There are no faults during the last tenth, because each one takes a session timeout.
	for end := time.Now().Add(patience + time.Duration(count)*200*time.Millisecond); ; await.Sleep(ctx, 5*time.Millisecond) {
		if stat, there, err := c.Exists(t.Context(), "/pool/tasks"); err == nil && there && int(stat.NumChildren) <= count/10 {
			break
		}
		if time.Now().After(end) {
			t.Fatal("fewer than nine of ten tasks have ended")
		}
	}
	stop()
	faults.Wait()
	ended := finish(t, c)
	t.Logf("seed %d: %d faults of workers, %d of servers", seed, workerFaults, serverFaults)
	allDone(t, ids, ended, log)
}

// dispatcher returns the number of the worker that is the dispatcher, or other if it is unknown.
func dispatcher(ctx context.Context, c *ops.Conn, other int) int {
	status, err := pool.Look(ctx, c, "/pool")
	number, _, _ := strings.Cut(status.Leader, "-")
	if i, bad := strconv.Atoi(number); err == nil && bad == nil {
		return i
	}
	return other
}

// disturb causes a fault of a server or its links, and ends it.
func disturb(ctx context.Context, t testing.TB, cluster *localcluster.Cluster, dice *rand.Rand) {
	targets := []string{[]string{"1", "2", "3", "leader"}[dice.IntN(4)]}
	always := context.WithoutCancel(ctx)
	long := time.Duration(dice.IntN(2000)) * time.Millisecond
	var err error
	switch kind := dice.IntN(3); {
	case kind == 0:
		if _, err = cluster.Kill(ctx, targets); err == nil {
			await.Sleep(ctx, long)
		}
		_, err = cluster.Start(always, []string{"all"})
	case kind == 1 || clustertest.Engine() != "embedded":
		if _, err = cluster.Pause(ctx, targets); err == nil {
			await.Sleep(ctx, long)
		}
		_, err = cluster.Resume(always, []string{"all"})
	default:
		if _, err = cluster.Isolate(ctx, targets, localcluster.CutOptions{}); err == nil {
			await.Sleep(ctx, 2*long)
		}
		_, err = cluster.Heal(always)
	}
	if err != nil && ctx.Err() == nil {
		t.Logf("disturbing %v: %v", targets, err)
	}
}
