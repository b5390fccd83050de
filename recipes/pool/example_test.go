package pool_test

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"sync"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/pool"
)

// This example submits two tasks, one of which depends on the other. A worker runs the tasks, and a client collects
// their output.
func Example() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	// SubmitMissing skips tasks that were already submitted, so the program can safely repeat this call after a
	// restart.
	_, err := pool.SubmitMissing(ctx, conn, "/jobs", []pool.Task{
		{ID: "build", Payload: []byte("compile")},
		{ID: "ship", Payload: []byte("upload"), After: []string{"build"}},
	})
	if err != nil {
		log.Fatal(err)
	}

	drain := make(chan struct{})
	var worker sync.WaitGroup
	defer worker.Wait()
	defer close(drain)
	worker.Go(func() {
		shout := func(_ context.Context, job pool.Job) pool.Ending {
			return pool.Ending{Output: bytes.ToUpper(job.Payload)}
		}
		if err := pool.Work(ctx, conn, "/jobs", pool.WorkerOptions{Do: shout, Drain: drain}); err != nil {
			log.Fatal(err)
		}
	})

	results, err := pool.Wait(ctx, conn, "/jobs", []string{"build", "ship"}, 0)
	if err != nil {
		log.Fatal(err)
	}
	for _, r := range results {
		fmt.Println(r.Task, r.State, string(r.Output))
	}
	// Output:
	// build done COMPILE
	// ship done UPLOAD
}
