package pool_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

func TestUrgentTaskIsTheNextToStart(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		workers []string
		free    string // the worker whose task ends first
	}{{[]string{"a"}, "a"}, {[]string{"a", "b"}, "a"}, {[]string{"a", "b"}, "b"}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			servers := clustertest.Start(t, 3)
			conn := dial(t, servers)
			submit(t, conn, slices.Repeat([]pool.Task{{Priority: pool.DefaultPriority}}, 10)...)
			begun, ends := make(chan string, 20), make(map[string]chan struct{})
			for _, name := range c.workers {
				end := make(chan struct{})
				ends[name] = end
				work(t, servers, pool.WorkerOptions{Name: name, Do: func(ctx context.Context, j pool.Job) pool.Ending {
					begun <- j.Task
					select {
					case <-end:
					case <-ctx.Done():
					}
					return pool.Ending{}
				}})
				receive(t, begun, "nothing runs")
			}
			given := func() (counts []int, urgent bool) { // of the workers without the urgent task
				for _, worker := range clustertest.Children(t, conn, "/pool/given") {
					if has := clustertest.Children(t, conn, "/pool/given/"+worker); slices.Contains(has, "urgent") {
						urgent = true
					} else {
						counts = append(counts, len(has))
					}
				}
				return counts, urgent
			}
			until(t, "the workers have tasks in reserve", func() bool {
				counts, _ := given()
				return slices.Min(counts) == 3
			})
			submit(t, conn, pool.Task{ID: "urgent"})
			until(t, "one worker has the urgent task, and the others no reserve", func() bool {
				counts, urgent := given()
				return urgent && !slices.ContainsFunc(counts, func(n int) bool { return n > 1 })
			})
			ends[c.free] <- struct{}{}
			if next := receive(t, begun, "nothing follows"); next != "urgent" {
				t.Errorf("%s starts before the urgent task", next)
			}
			for _, end := range ends {
				close(end)
			}
			for id, r := range finish(t, conn) {
				if r.State != "done" || r.Tries != 1 {
					t.Errorf("%s: %+v", id, r)
				}
			}
		})
	}
}

func TestUrgentTaskHoldsBackNoWorkerThatCannotDoIt(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 3)
	c := dial(t, servers)
	begun := make(chan string, 2)
	work(t, servers, pool.WorkerOptions{Name: "gpu", Tags: []string{"gpu"}, Do: func(ctx context.Context, j pool.Job) pool.Ending {
		begun <- j.Task
		<-ctx.Done()
		return pool.Ending{}
	}})
	submit(t, c, slices.Repeat([]pool.Task{{Tags: []string{"gpu"}}}, 5)...)
	receive(t, begun, "nothing runs")
	work(t, servers, pool.WorkerOptions{Name: "cpu", Slots: 2, Do: echo})
	var tasks []pool.Task
	for i := range 30 {
		tasks = append(tasks, pool.Task{Priority: 1 + i%7})
	}
	if _, err := pool.Wait(t.Context(), c, "/pool", submit(t, c, tasks...), patience); err != nil {
		t.Error(err)
	}
}
