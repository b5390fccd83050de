// Command spread measures how evenly a pool distributes tasks over its workers. For tasks of very different
// lengths, it compares the pool's total time with the ideal makespan of random and round-robin assignment.
//
//	go run ./scripts/bench/spread
package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/pool"
)

const (
	workers = 10
	tasks   = 200
	rounds  = 5
)

func main() {
	if code, ok := localcluster.Child(); ok {
		os.Exit(code)
	}
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "spread:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	cluster, status, err := localcluster.Temporary(ctx, localcluster.Spec{Size: 3, Engine: "embedded", Fsync: true})
	if err != nil {
		return err
	}
	defer func() { _ = cluster.Down(ctx, false) }() // the cluster cannot outlive this process anyway
	random := make([]float64, rounds)
	roundRobin := make([]float64, rounds)
	share := make([]float64, rounds)
	for i := range rounds {
		rng := rand.New(rand.NewPCG(uint64(i), 0))
		skewed, equal := make([]time.Duration, tasks), make([]time.Duration, tasks)
		for j := range tasks {
			skewed[j] = time.Duration(25*min(1/(1-rng.Float64()), 60)) * time.Millisecond // Pareto distribution: a few tasks hold most of the work
			equal[j] = 20 * time.Millisecond
		}
		took, _, err := runPool(ctx, status.Servers, "/skewed"+strconv.Itoa(i), skewed)
		if err != nil {
			return err
		}
		random[i] = makespan(skewed, func(int) int { return rng.IntN(workers) }).Seconds() / took.Seconds()
		roundRobin[i] = makespan(skewed, func(j int) int { return j % workers }).Seconds() / took.Seconds()
		_, counts, err := runPool(ctx, status.Servers, "/equal"+strconv.Itoa(i), equal)
		if err != nil {
			return err
		}
		share[i] = float64(slices.Max(counts)) * workers / tasks
	}
	fmt.Printf("%d tasks on %d workers, median of %d rounds\n", tasks, workers, rounds)
	fmt.Printf("equal tasks: the largest share is %.3f of a fair one\n", median(share))
	fmt.Printf("skewed tasks, time to the last end, the pool's being 1: random %.2f, in turn %.2f\n", median(random), median(roundRobin))
	return nil
}

func median(values []float64) float64 {
	slices.Sort(values)
	return values[len(values)/2]
}

// makespan returns the total task time of the busiest worker, if each task runs on the worker that workerFor
// returns.
func makespan(durations []time.Duration, workerFor func(task int) int) time.Duration {
	sums := make([]time.Duration, workers)
	for i, d := range durations {
		sums[workerFor(i)] += d
	}
	return slices.Max(sums)
}

// runPool runs tasks of the given durations on a new worker pool at path. It returns the time from their
// submission until the last task finished, and the number of tasks that each worker ran.
func runPool(ctx context.Context, servers []string, path string, durations []time.Duration) (time.Duration, []int, error) {
	c, err := ops.Dial(ctx, ops.Config{Servers: servers})
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = c.Close() }() // best effort
	ctx, stop := context.WithCancel(ctx)
	var workerGroup sync.WaitGroup
	defer workerGroup.Wait()
	defer stop()
	var (
		mu     sync.Mutex
		counts = make([]int, workers)
		last   time.Time
	)
	for i := range workers {
		conn, err := ops.Dial(ctx, ops.Config{Servers: servers})
		if err != nil {
			return 0, nil, err
		}
		workerGroup.Go(func() { // exits when ctx is cancelled
			defer func() { _ = conn.Close() }()
			err := pool.Work(ctx, conn, path, pool.WorkerOptions{Name: strconv.Itoa(i), Do: func(_ context.Context, j pool.Job) pool.Ending {
				d, _ := time.ParseDuration(string(j.Payload)) // the payloads are formatted below, so they are valid
				time.Sleep(d)
				mu.Lock()
				defer mu.Unlock()
				counts[i]++
				last = time.Now()
				return pool.Ending{}
			}})
			if err != nil {
				fmt.Fprintln(os.Stderr, "worker", i, err)
			}
		})
	}
	for joined := 0; joined < workers; time.Sleep(5 * time.Millisecond) {
		if s, err := pool.Look(ctx, c, path); err == nil {
			joined = len(s.Workers)
		}
	}
	list := make([]pool.Task, len(durations))
	for i, d := range durations {
		list[i].Payload = []byte(d.String())
	}
	began := time.Now()
	if _, err := pool.Submit(ctx, c, path, list); err != nil {
		return 0, nil, err
	}
	if _, err := pool.Wait(ctx, c, path, nil, 0); err != nil {
		return 0, nil, err
	}
	mu.Lock()
	defer mu.Unlock()
	return last.Sub(began), counts, nil
}
