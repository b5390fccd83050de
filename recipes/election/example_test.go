package election_test

import (
	"context"
	"fmt"
	"log"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
)

func ExampleRun() {
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	err := election.Run(context.Background(), conn, "/billing", "web1", func(ctx context.Context, _ int64) error {
		// The servers apply this write only while web1 is the leader. A service would keep working until ctx is done.
		_, err := conn.Create(ctx, "/invoice-", []byte("42 EUR"), ops.CreateOptions{Sequential: true})
		return err
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("the leader created an invoice")
	// Output: the leader created an invoice
}

// A candidate is the leader once Acquire returns. Any client can look up the leader's ID with Current.
func Example() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	held, err := recipes.Acquire(ctx, conn, "/scheduler", recipes.LockOptions{Kind: recipes.Latch, Data: []byte("web1")})
	if err != nil {
		log.Fatal(err)
	}
	defer held.Release(ctx)
	term, endTerm := election.Term(held.Context(ctx), conn, held.Node())
	defer endTerm()

	// The "term" context is canceled when this client must stop being the leader. Use it for all work that requires
	// leadership.
	leader, err := election.Current(term, conn, "/scheduler")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(leader.ID)
	// Output: web1
}
