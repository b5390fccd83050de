package pool_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

func TestHighPriorityTaskStartsBeforeTasksSubmittedEarlier(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	for _, c := range []struct {
		workers []string
		free    string // the worker that finishes its task first
	}{{[]string{"a"}, "a"}, {[]string{"a", "b"}, "a"}, {[]string{"a", "b"}, "b"}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			servers := clustertest.Start(t, 3)
			conn := dial(t, servers)
			submit(t, conn, slices.Repeat([]pool.Task{{Priority: pool.DefaultPriority}}, 10)...)

			started, ends := make(chan string, 20), make(map[string]chan struct{})
			for _, name := range c.workers {
				end := make(chan struct{})
				ends[name] = end
				startWorker(t, servers, pool.WorkerOptions{Name: name, Do: func(ctx context.Context, j pool.Job) pool.Ending {
					started <- j.Task
					select {
					case <-end:
					case <-ctx.Done():
					}
					return pool.Ending{}
				}})
				receive(t, started, "the worker starts a task")
			}

			given := func() (counts []int, urgent bool) { // urgent reports whether the task "urgent" is assigned to a worker; counts lists how many tasks each other worker has
				for _, worker := range clustertest.Children(t, conn, "/pool/given") {
					if has := clustertest.Children(t, conn, "/pool/given/"+worker); slices.Contains(has, "urgent") {
						urgent = true
					} else {
						counts = append(counts, len(has))
					}
				}
				return counts, urgent
			}
			testwait.Until(t, "each worker has one running and two prefetched tasks", func() bool {
				counts, _ := given()
				return slices.Min(counts) == 3
			})

			submit(t, conn, pool.Task{ID: "urgent"})
			testwait.Until(t, "one worker has the urgent task, and the others have no prefetched tasks", func() bool {
				counts, urgent := given()
				return urgent && !slices.ContainsFunc(counts, func(n int) bool { return n > 1 })
			})

			ends[c.free] <- struct{}{}
			assert.Equal(t, "urgent", receive(t, started, "the next task starts"), "next task to start")

			for _, end := range ends {
				close(end)
			}
			for id, r := range awaitResults(t, conn) {
				assert.Equal(t, "done", r.State, "task %v: state", id)
				assert.Equal(t, 1, r.Tries, "task %v: attempts", id)
			}
		})
	}
}

func TestWaitingGPUTasksDoNotStopCPUWorkerFromRunningOtherTasks(t *testing.T) {
	t.Parallel()

	servers := clustertest.Start(t, 3)
	c := dial(t, servers)

	started := make(chan string, 2)
	startWorker(t, servers, pool.WorkerOptions{Name: "gpu", Tags: []string{"gpu"}, Do: func(ctx context.Context, j pool.Job) pool.Ending {
		started <- j.Task
		<-ctx.Done()
		return pool.Ending{}
	}})
	submit(t, c, slices.Repeat([]pool.Task{{Tags: []string{"gpu"}}}, 5)...)
	receive(t, started, "the gpu worker starts a task")

	startWorker(t, servers, pool.WorkerOptions{Name: "cpu", Slots: 2, Do: echo})
	var tasks []pool.Task
	for i := range 30 {
		tasks = append(tasks, pool.Task{Priority: 1 + i%7})
	}

	_, err := pool.Wait(t.Context(), c, "/pool", submit(t, c, tasks...), testwait.Timeout)
	assert.NoError(t, err, "Wait")
}
