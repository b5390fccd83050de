package shard_test

import (
	"context"
	"fmt"
	"log"
	"sync"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/shard"
)

// In this example the group has a single member, which is therefore assigned all keys.
func ExampleJoin() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	keys := []string{"eu", "us"}
	started := make(chan string, len(keys))
	serve := func(ctx context.Context, key string, _ *recipes.Held) {
		started <- key
		<-ctx.Done() // canceled when the key moves to another member or this member leaves
	}

	serving, leave := context.WithCancel(ctx)
	var member sync.WaitGroup
	defer member.Wait()
	defer leave()
	member.Go(func() {
		if err := shard.Join(serving, conn, "/regions", keys, shard.Options{Do: serve}); serving.Err() == nil {
			log.Fatal(err)
		}
	})

	for range keys {
		fmt.Println(<-started)
	}
	// Unordered output:
	// eu
	// us
}
