package watch_test

import (
	"context"
	"fmt"
	"log"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
)

// followWhileLocked holds a lock, and passes the changes below /cfg to apply until the lock is lost.
func followWhileLocked(ctx context.Context, cfg ops.Config, apply func(watch.Event)) error {
	conn, err := ops.Dial(ctx, cfg)
	if err != nil {
		return err
	}
	defer conn.Close()

	held, err := recipes.Acquire(ctx, conn, "/lock", recipes.LockOptions{})
	if err != nil {
		return err
	}
	defer held.Release(ctx)

	opts := watch.Options{Paths: []string{"/cfg"}, Recursive: true, Values: true, Initial: true}
	for e, err := range watch.Changes(held.Context(ctx), cfg, opts) {
		if err != nil {
			return err // the lock was lost, or ctx was cancelled
		}
		apply(e)
	}
	return nil
}

func ExampleChanges() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	other, stop := clustertest.Sandbox()
	defer stop()
	if _, err := other.Create(ctx, "/cfg", []byte("port=80"), ops.CreateOptions{}); err != nil {
		log.Fatal(err)
	}

	err := followWhileLocked(ctx, ops.Config{Servers: []string{other.Server()}}, func(e watch.Event) {
		fmt.Println(e.Kind, e.Path, string(e.Data))
		if e.Kind == watch.Changed {
			cancel()
		} else if _, err := other.Set(ctx, "/cfg", []byte("port=81"), ops.Any); err != nil {
			log.Fatal(err)
		}
	})
	fmt.Println(err)
	// Output:
	// created /cfg port=80
	// changed /cfg port=81
	// context canceled
}

// The first call tells a service that it has loaded its configuration, even if there is none.
func ExampleValue() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Supervise
	defer stop()

	err := watch.Value(ctx, conn, "/rate", func(data []byte, exists bool) {
		fmt.Printf("%t %q\n", exists, data)
		if exists {
			cancel()
		} else if _, err := conn.Create(ctx, "/rate", []byte("7"), ops.CreateOptions{Ephemeral: true}); err != nil {
			log.Fatal(err)
		}
	})
	fmt.Println(err)
	// Output:
	// false ""
	// true "7"
	// context canceled
}
