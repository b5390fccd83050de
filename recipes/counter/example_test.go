package counter_test

import (
	"context"
	"fmt"
	"log"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/counter"
)

// Add is atomic and returns the new value, even if other clients add concurrently.
func Example() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	stock := counter.New(conn, "/stock/apples", counter.Text)
	if err := stock.Set(ctx, 120); err != nil {
		log.Fatal(err)
	}
	left, err := stock.Add(ctx, -3)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(left)
	// Output: 117
}
