package lease_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/lease"
)

// This example keeps a lease on an ephemeral znode. When the znode is deleted, the Lost channel is closed to tell
// the program to stop working.
func ExampleKeep() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	if _, err := conn.Create(ctx, "/claim", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		log.Fatal(err)
	}
	claim := lease.Keep(conn, "/claim", lease.DefaultGrace)
	defer claim.Stop()
	if err := claim.Ready(ctx); err != nil {
		log.Fatal(err)
	}

	if err := conn.Delete(ctx, "/claim", ops.Any); err != nil {
		log.Fatal(err)
	}
	<-claim.Lost()
	fmt.Println(errors.Is(claim.Err(), lease.ErrDeleted))
	// Output: true
}
