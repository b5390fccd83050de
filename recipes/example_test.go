package recipes_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
)

// This example acquires a lock and works until it finishes or loses the lock.
func ExampleAcquire() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	held, err := recipes.Acquire(ctx, conn, "/locks/report", recipes.LockOptions{Wait: time.Minute})
	if errors.Is(err, recipes.ErrWaitTimeout) {
		fmt.Println("another client holds the lock")
		return
	}
	if err != nil {
		log.Fatal(err)
	}

	select {
	case <-held.Lost(): // stop at once: another client may soon hold the lock
		fmt.Println("lost:", held.Err())
	case <-time.After(time.Millisecond): // do the work here, and send held.Fence() with each write
		fmt.Println("done")
	}

	if err := held.Release(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: done
}

// This example joins the queue of clients waiting for a lock, counts the clients ahead, and leaves without acquiring
// the lock. A Place represents one client's position in that queue.
func ExamplePlace() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	first, err := recipes.Enter(ctx, conn, []string{"/line"}, recipes.LockOptions{Data: []byte("ada")})
	if err != nil {
		log.Fatal(err)
	}
	second, err := recipes.Enter(ctx, conn, []string{"/line"}, recipes.LockOptions{Data: []byte("bob")})
	if err != nil {
		log.Fatal(err)
	}

	n, err := second.Before(ctx)
	fmt.Println(n, err)

	queue, err := recipes.Contenders(ctx, conn, "/line")
	for _, q := range queue {
		fmt.Println(q.Who, q.First)
	}
	if err != nil {
		log.Fatal(err)
	}

	second.Leave()
	first.Leave()
	// Output:
	// 1 <nil>
	// ada true
	// bob false
}

// This example requests three permits from a semaphore that has only two. The third request fails with ErrBusy,
// because the Try option disables waiting.
func ExampleAcquirePermit() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	for range 3 {
		held, err := recipes.AcquirePermit(ctx, conn, "/restarts", 2, recipes.LockOptions{Try: true})
		if errors.Is(err, recipes.ErrBusy) {
			fmt.Println("busy")
			return
		}
		if err != nil {
			log.Fatal(err)
		}
		defer held.Release(ctx)
		fmt.Println("held") // do the work with held.Context(ctx), which is canceled if the permit is lost
	}
	// Output:
	// held
	// held
	// busy
}
