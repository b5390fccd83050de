package barrier_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/barrier"
)

// Two workers use a barrier so that neither starts its "reduce" phase until both have finished "map". Use a separate
// barrier path for each phase. Otherwise, a worker that restarts and repeats a phase could be counted toward a later
// phase.
func ExampleMeeting() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	var workers sync.WaitGroup
	for range 2 {
		workers.Go(func() {
			fmt.Println("map")
			if err := barrier.NewMeeting("/job/phase/map", 2).Join(ctx, conn); err != nil {
				log.Fatal(err)
			}
			fmt.Println("reduce")
		})
	}
	workers.Wait()
	// Output:
	// map
	// map
	// reduce
	// reduce
}

// Each call to Hit decrements a countdown latch. Calls with the same ID count only once, so a job that runs twice
// cannot open the latch early.
func ExampleHit() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	if _, err := barrier.MakeLatch(ctx, conn, "/loaded", 2); err != nil && !errors.Is(err, ops.ErrNodeExists) {
		log.Fatal(err)
	}
	for _, job := range []string{"users", "users", "orders"} {
		latch, err := barrier.Hit(ctx, conn, "/loaded", job)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(job, latch.Hits, latch.Open)
	}
	// Output:
	// users 1 false
	// users 1 false
	// orders 2 true
}
