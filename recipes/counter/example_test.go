package counter_test

import (
	"context"
	"fmt"
	"log"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/counter"
)

// Add returns the new value, also when other clients add at the same time.
func Example() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a program calls ops.Dial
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
