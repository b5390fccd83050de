package queue_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes/queue"
)

// An item stays in the queue until its consumer calls Done.
func Example() {
	ctx := context.Background()
	conn, stop := clustertest.Sandbox() // a real program would call ops.Dial
	defer stop()

	q, err := queue.Open(conn, queue.Place{Path: "/todo"})
	if err != nil {
		log.Fatal(err)
	}

	if _, err := q.Push(ctx, [][]byte{[]byte("a.csv"), []byte("b.csv")}, queue.PushOptions{}); err != nil {
		log.Fatal(err)
	}

	consumer := q.NewConsumer()
	defer consumer.Close()
	for {
		item, err := consumer.TryNext(ctx)
		if errors.Is(err, queue.ErrEmpty) {
			break
		}
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(string(item.Data))
		if err := item.Done(ctx); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// a.csv
	// b.csv
}
