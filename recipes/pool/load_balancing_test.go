package pool_test

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

// taskGate lets a test see when tasks start and control when they finish.
type taskGate struct {
	started chan string // receives the worker's name whenever a task starts
	ends    chan struct{}
}

func newTaskGate() *taskGate { return &taskGate{started: make(chan string), ends: make(chan struct{})} }

func (g *taskGate) startWorker(t testing.TB, servers, name string, slots int) *localWorker {
	t.Helper()
	return startWorker(t, servers, pool.WorkerOptions{Name: name, Slots: slots, Do: func(ctx context.Context, _ pool.Job) pool.Ending {
		for _, step := range []func() bool{
			func() bool {
				select {
				case g.started <- name:
					return true
				case <-ctx.Done():
					return false
				}
			},
			func() bool {
				select {
				case <-g.ends:
					return true
				case <-ctx.Done():
					return false
				}
			},
		} {
			if !step() {
				break
			}
		}
		return pool.Ending{}
	}})
}

// To simulate tasks of equal length, the test repeatedly waits until every worker is fully busy and then lets all
// running tasks finish.
func TestTasksAreSpreadEvenlyAcrossWorkers(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const workers, slots, rounds = 5, 2, 15
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	g := newTaskGate()
	for i := range workers {
		g.startWorker(t, servers, "w"+strconv.Itoa(i), slots)
	}

	submit(t, c, make([]pool.Task, workers*slots*rounds)...)
	share := make(map[string]int)
	for round := range rounds {
		for i := range workers * slots {
			share[receive(t, g.started, fmt.Sprintf("round %d has more than %d of its %d tasks running (tasks per worker: %v)", round, i, workers*slots, share))]++
		}
		for range workers * slots {
			g.ends <- struct{}{}
		}
	}

	largest := 0
	for _, n := range share {
		largest = max(largest, n)
	}
	ratio := float64(largest) / (slots * rounds)
	t.Logf("the largest share is %.3f times the average: %v", ratio, share)
	assert.LessOrEqual(t, ratio, 1.1, "ratio of the largest share to the average")
	awaitResults(t, c)
}

func receive(t testing.TB, from <-chan string, condition string) string {
	t.Helper()
	select {
	case s := <-from:
		return s
	case <-time.After(testwait.Timeout):
		t.Fatalf("timed out waiting until %v", condition)
		return ""
	}
}

// TestNewWorkerTakesOverUnstartedTasksFromBusyWorker checks that a new worker takes over tasks that a busy worker
// has not started. Running tasks must stay with their worker, even when the pool elects a new leader.
func TestNewWorkerTakesOverUnstartedTasksFromBusyWorker(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	g := newTaskGate()

	submit(t, c, make([]pool.Task, 5)...)
	first := g.startWorker(t, servers, "first", 2)
	for range 2 {
		receive(t, g.started, "the first worker starts a task")
	}

	g.startWorker(t, servers, "second", 3)
	for range 3 {
		assert.Equal(t, "second", receive(t, g.started, "the second worker starts a task"), "worker that started the task")
	}

	held := first.conn
	names, _, err := held.Children(t.Context(), "/pool/leader")
	require.NoError(t, err, "Children")
	for _, name := range names {
		if stat, exists, err := held.Exists(t.Context(), "/pool/leader/"+name); err == nil && exists && stat.EphemeralOwner == held.SessionID() {
			require.NoError(t, held.DeleteSurely(t.Context(), "/pool/leader/"+name))
		}
	}

	for range 5 {
		g.ends <- struct{}{}
	}
	for id, r := range awaitResults(t, c) {
		assert.Equal(t, "done", r.State, "task %v: state", id)
		assert.Equal(t, 1, r.Tries, "task %v: attempts", id)
	}
	assert.NoError(t, first.drainAndWait(t), "Work of the drained worker")
}

// A worker that is shutting down gracefully must finish its running task and return its unstarted tasks to the
// queue. In the meantime, the same process must be able to start another worker with the same name.
func TestGracefulWorkerShutdownRequeuesUnstartedTasks(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	g := newTaskGate()

	submit(t, c, make([]pool.Task, 3)...)
	first := g.startWorker(t, servers, "w", 1)
	receive(t, g.started, "the first worker starts a task")

	first.once.Do(func() { close(first.drain) })
	testwait.Until(t, "the unstarted tasks are requeued", func() bool {
		s, err := pool.Look(t.Context(), c, "/pool")
		return err == nil && s.Waiting == 2 && s.Running == 1
	})

	g.startWorker(t, servers, "w", 2)
	for range 2 {
		receive(t, g.started, "the second worker starts a task")
	}

	for range 3 {
		g.ends <- struct{}{}
	}
	awaitResults(t, c)
	assert.NoError(t, first.drainAndWait(t), "Work of the drained worker")
}
