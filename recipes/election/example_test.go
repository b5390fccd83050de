package election_test

import (
	"context"
	"fmt"
	"log"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
)

// A candidate leads once Acquire returns, and any client can ask for its name.
func Example() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a program calls ops.Dial
	defer stop()

	held, err := recipes.Acquire(ctx, conn, "/scheduler", recipes.LockOptions{Kind: recipes.Latch, Data: []byte("web1")})
	if err != nil {
		log.Fatal(err)
	}
	defer held.Release(ctx)
	// Lead, and stop when held.Lost() is closed.

	leader, err := election.Current(ctx, conn, "/scheduler")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(leader.ID)
	// Output: web1
}
